apiVersion: apps/v1
kind: Deployment
metadata:
  name: shirt-operator
spec:
  selector:
    matchLabels: {app: shirt-operator}
  template:
    metadata:
      labels: {app: shirt-operator}
    spec:
      serviceAccountName: shirt-operator
      containers:
      - name: operator
        image: {{ .Values.image }}:{{ .Chart.AppVersion }}
        args:
        - --port={{ .Values.port }}
        - --cert-dir=/certs
        - --colors={{ join "," .Values.colors }}
        ports:
        - {name: webhooks, containerPort: {{ .Values.port }}}
        readinessProbe:
          httpGet: {scheme: HTTPS, port: webhooks, path: /readyz}
        volumeMounts:
        - {name: certificate, mountPath: /certs, readOnly: true}
      volumes:
      - name: certificate
        secret: {secretName: shirt-operator-tls}
