"""A CRD in apiextensions.k8s.io/v1beta1, and the same in v1."""

OLD = """\
# Copyright of someone
apiVersion: v1
kind: Namespace
metadata: {name:   a}   # my spaces
---
# The old one
apiVersion: apiextensions.k8s.io/v1beta1
kind: CustomResourceDefinition
metadata:
  # plural.group
  name: crontabs.example.com
  creationTimestamp: null
spec:
  group: example.com  # our group
  version: v1  # the only one
  # what it is called
  names:
    kind: CronTab
    plural: crontabs
    shortNames: [ct]
  scope: Namespaced
  preserveUnknownFields: false
  additionalPrinterColumns:
    - name: Spec
      type: string
      description: "The spec"
      JSONPath: .spec.schedule  # a path
    - {name: Age, type: date, JSONPath: .metadata.creationTimestamp}
  subresources:
    status: {}
  validation:
    # the schema
    openAPIV3Schema:
      type: object
      properties:
        spec:
          # desired state
          type: object
          properties:
            schedule:
              type: string
              pattern: '^(\\d+|\\*)$'
"""
NEW = """\
# Copyright of someone
apiVersion: v1
kind: Namespace
metadata: {name:   a}   # my spaces
---
# The old one
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  # plural.group
  name: crontabs.example.com
  creationTimestamp: null
spec:
  group: example.com  # our group
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        # the schema
        openAPIV3Schema:
          type: object
          properties:
            spec:
              # desired state
              type: object
              properties:
                schedule:
                  type: string
                  pattern: '^(\\d+|\\*)$'
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Spec
          type: string
          description: "The spec"
          jsonPath: .spec.schedule  # a path
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
  # the only one
  # what it is called
  names:
    kind: CronTab
    plural: crontabs
    shortNames: [ct]
  scope: Namespaced
"""
