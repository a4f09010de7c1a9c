apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: blogs.example.com
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Blog, plural: blogs}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          spec:
            type: object
            required: [title, metrics]
            properties:
              title: {type: string}
              metrics: {type: boolean}
