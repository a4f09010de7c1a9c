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
          properties:
            spec:
              description: The desired state.
              type: object
              required: [image]
              properties:
                image:
                  description: A container image that serves HTTP on port 80.
                  type: string
                  minLength: 1
                  maxLength: 255
                  x-kubernetes-validations:
                    - rule: "!self.endsWith(':latest')"
                      message: must not use the latest tag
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
                clusterIP:
                  description: The address of the Service.
                  type: string
