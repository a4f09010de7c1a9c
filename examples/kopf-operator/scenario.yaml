setup: [crd.yaml, rbac.yaml]
serviceAccount: website-operator
steps:
- apply: {apiVersion: example.com/v1, kind: Website, metadata: {name: blog}, spec: {image: nginx}}
- patch: website/blog
  with: {spec: {replicas: 3}}
- delete: website/blog
