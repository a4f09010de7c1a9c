apiVersion: v1
kind: Namespace
metadata: {name: system}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: hooks, namespace: system}
spec: {selfSigned: {}}
---
# A CA of its own, so that the CRD's caBundle stays valid when the webhook's certificate is renewed.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: hooks-ca, namespace: system}
spec:
  isCA: true
  commonName: hooks-ca
  duration: 87600h
  issuerRef: {name: hooks}
  secretName: hooks-ca
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: hooks-ca, namespace: system}
spec: {ca: {secretName: hooks-ca}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: hooks, namespace: system}
spec:
  dnsNames: [hooks.system.svc]
  issuerRef: {name: hooks-ca}
  secretName: hooks-tls
---
apiVersion: v1
kind: Service
metadata: {name: hooks, namespace: system}
spec:
  selector: {app: hooks}
  ports:
  - {port: 443, targetPort: https}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: hooks, namespace: system}
spec:
  replicas: 2  # While no pod is ready, requests that need a conversion fail.
  selector:
    matchLabels: {app: hooks}
  template:
    metadata:
      labels: {app: hooks}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: webhook
        image: example.com/domain-webhook:1.0
        args:
        - versions
        - serve
        - --using=test_conversion:convert
        - --host=0.0.0.0
        - --tls-cert-file=/certs/tls.crt
        - --tls-private-key-file=/certs/tls.key
        ports:
        - {name: https, containerPort: 9443}
        readinessProbe:
          httpGet: {scheme: HTTPS, port: https, path: /healthz}
        lifecycle:
          preStop:
            sleep: {seconds: 5}  # The Service sends new requests here for a moment after the pod is deleted.
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: certificate, mountPath: /certs, readOnly: true}  # With subPath, it would never be renewed.
      volumes:
      - name: certificate
        secret: {secretName: hooks-tls}
