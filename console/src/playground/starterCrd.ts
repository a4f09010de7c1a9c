/** The CRD that the playground shows until the user chooses one. */
export const STARTER_CRD = `# Edit this CRD, or paste your own.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: pools.example.com
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Pool, plural: pools}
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
            required: [region, size]
            x-kubernetes-validations:
            - rule: self.size <= self.maxSize
              message: must not exceed maxSize
              fieldPath: .size
            properties:
              region:
                type: string
                enum: [east, west]
                x-kubernetes-validations:
                - rule: self == oldSelf
                  message: is immutable
              size:
                type: integer
                minimum: 1
              maxSize:
                type: integer
                default: 10
`;
