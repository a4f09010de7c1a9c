apiVersion: v1
kind: Service
metadata:
  name: shirt-operator
spec:
  selector: {app: shirt-operator}
  ports:
  - {port: 443, targetPort: webhooks}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: shirt-operator
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: shirt-operator
spec:
  issuerRef: {name: shirt-operator}
  secretName: shirt-operator-tls
  dnsNames:
  - shirt-operator.{{ .Release.Namespace }}.svc
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: shirt-operator
  annotations:
    cert-manager.io/inject-ca-from: {{ .Release.Namespace }}/shirt-operator
webhooks:
- name: stock.shop.example.com
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig:
    service: {name: shirt-operator, namespace: {{ .Release.Namespace }}, path: /validate}
  rules:
  - {apiGroups: [shop.example.com], apiVersions: [v1], resources: [shirts], operations: [CREATE, UPDATE]}
