setup: [crd.yaml]
steps:
- apply: {apiVersion: web.example.com/v1, kind: Website, metadata: {name: blog}, spec: {image: "nginx:1.29"}}
- patch: website/blog
  with: {spec: {replicas: 3}}
- delete: website/blog
