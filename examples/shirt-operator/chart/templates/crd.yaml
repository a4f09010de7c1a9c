apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: shirts.shop.example.com
  annotations:
    cert-manager.io/inject-ca-from: {{ .Release.Namespace }}/shirt-operator
spec:
  group: shop.example.com
  names: {kind: Shirt, plural: shirts}
  scope: Namespaced
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions: [v1]
      clientConfig:
        service: {name: shirt-operator, namespace: {{ .Release.Namespace }}, path: /convert}
  versions:
  {{- range $version, $field := dict "v1" "color" "v1alpha1" "colour" }}
  - name: {{ $version }}
    served: true
    storage: {{ eq $version "v1" }}
    subresources:
      status: {}
    additionalPrinterColumns:
    - {name: {{ title $field }}, type: string, jsonPath: .spec.{{ $field }}}
    - {name: Order, type: string, jsonPath: .status.order}
    schema:
      openAPIV3Schema:
        description: A shirt to order.
        type: object
        required: [spec]
        properties:
          spec:
            description: What to order.
            type: object
            required: [{{ $field }}]
            properties:
              {{ $field }}: {description: One of the colors in stock., type: string, maxLength: 30}
          status:
            description: What has been ordered.
            type: object
            properties:
              order: {description: The name of the order's ConfigMap., type: string, maxLength: 253}
  {{- end }}
