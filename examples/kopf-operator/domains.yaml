apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: domains.example.com
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Domain, plural: domains}
  conversion:
    strategy: Webhook
    webhook:
      clientConfig: {service: {name: hooks, namespace: system, path: /convert}}
      conversionReviewVersions: [v1]
  versions:
  - name: v1beta1
    served: true
    storage: false
    schema:
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          spec: {type: object, required: [host], properties: {host: {type: string}}}
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        required: [spec]
        properties:
          spec: {type: object, required: [hostname], properties: {hostname: {type: string}}}
