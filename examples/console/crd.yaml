# Try `crdkit ui examples/console`. v1alpha1 lacks some fields on purpose, so that the Lint tab has something to show.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: databases.demo.example.com
spec:
  group: demo.example.com
  scope: Namespaced
  names:
    kind: Database
    plural: databases
    shortNames: [db]
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          description: A replicated SQL database with its users and backups.
          type: object
          required: [spec]
          properties:
            spec:
              description: The desired state of the database.
              type: object
              required: [engine, storageGiB]
              x-kubernetes-validations:
                - rule: self.tier != 'production' || self.replicas >= 3
                  message: production needs at least 3 replicas
                  fieldPath: .replicas
              properties:
                engine:
                  description: The database server to run.
                  type: string
                  enum: [postgres, mysql]
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: the engine is immutable
                tier:
                  description: The level of service.
                  type: string
                  enum: [development, production]
                  default: development
                replicas:
                  description: The number of servers, including the primary.
                  type: integer
                  minimum: 1
                  maximum: 7
                  default: 1
                storageGiB:
                  description: The size of each server's volume.
                  type: integer
                  minimum: 1
                  x-kubernetes-validations:
                    - rule: self >= oldSelf
                      message: volumes cannot shrink
                backup:
                  description: When backups are taken, and how long they are kept.
                  type: object
                  default: {}
                  properties:
                    schedule:
                      description: A cron expression, in UTC.
                      type: string
                      maxLength: 64
                      default: 0 3 * * *
                    retentionDays:
                      description: The age at which a backup is deleted.
                      type: integer
                      minimum: 1
                      default: 7
                users:
                  description: The accounts to create. Each can connect only from the networks that it lists.
                  type: array
                  maxItems: 200
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  x-kubernetes-validations:
                    - rule: self.exists_one(user, user.role == 'owner')
                      message: exactly one user must be the owner
                  items:
                    type: object
                    required: [name]
                    x-kubernetes-validations:
                      - rule: "!has(self.networks) || self.networks.all(a, self.networks.exists_one(b, cidr(b).containsCIDR(a)))"
                        message: networks must not overlap
                    properties:
                      name:
                        description: The login name.
                        type: string
                        maxLength: 63
                        pattern: ^[a-z][a-z0-9_]*$
                      role:
                        description: The privileges of the user.
                        type: string
                        enum: [owner, writer, reader]
                        default: reader
                      networks:
                        description: Client addresses, in CIDR notation.
                        type: array
                        maxItems: 24
                        items: {type: string, maxLength: 43}
            status:
              description: The state that the operator last observed.
              type: object
              properties:
                phase:
                  description: A summary of the database's health.
                  type: string
                  enum: [Provisioning, Ready]
                endpoint:
                  description: The host name of the primary.
                  type: string
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Engine, type: string, jsonPath: .spec.engine}
        - {name: Replicas, type: integer, jsonPath: .spec.replicas}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Endpoint, type: string, jsonPath: .status.endpoint, priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    - name: v1alpha1
      served: true
      storage: false
      deprecated: true
      schema:
        openAPIV3Schema:
          description: A replicated SQL database.
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [engine, storageGiB]
              properties:
                engine: {type: string, enum: [postgres, mysql, sqlite]}
                replicas: {type: integer, minimum: 1, default: 1}
                storageGiB: {type: integer, minimum: 1}
      subresources:
        status: {}
