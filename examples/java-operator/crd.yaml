apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: websites.web.example.com
spec:
  group: web.example.com
  scope: Namespaced
  names: {kind: Website, plural: websites, singular: website}
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          description: A web server that runs as a Deployment behind a Service.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z][-a-z0-9]{0,62}$')
              message: the name must be a DNS label, since it is also that of a Service
          properties:
            spec:
              description: The desired state.
              type: object
              required: [image]
              properties:
                image:
                  description: A container image that serves HTTP on port 80.
                  type: string
                  pattern: ^\S+$
                  maxLength: 255
                replicas:
                  description: The number of pods.
                  type: integer
                  format: int32
                  minimum: 1
                  default: 2
            status:
              description: The observed state.
              type: object
              properties:
                readyReplicas:
                  description: The number of pods that are ready.
                  type: integer
                  format: int32
