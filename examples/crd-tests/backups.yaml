apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: backups.example.com
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Backup, plural: backups, singular: backup}
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          description: A recurring backup of a database.
          type: object
          required: [spec]
          properties:
            spec:
              description: What to back up, and how many copies to keep.
              type: object
              required: [database]
              x-kubernetes-validations:
                - rule: self.minCopies <= self.maxCopies
                  message: minCopies must not exceed maxCopies
              properties:
                database:
                  description: The name of the database.
                  type: string
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: database is immutable
                minCopies:
                  description: The number of copies that are kept regardless of their age.
                  type: integer
                  minimum: 1
                  default: 1
                maxCopies:
                  description: The number of copies above which the oldest is deleted.
                  type: integer
                  default: 7
            status:
              description: The progress so far.
              type: object
              properties:
                copies:
                  description: The number of existing copies.
                  type: integer
                  minimum: 0
