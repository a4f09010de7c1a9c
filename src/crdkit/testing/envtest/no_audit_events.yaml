# What kube-apiserver logs without --audit-policy-file.
apiVersion: audit.k8s.io/v1
kind: Policy
rules:
- level: None
