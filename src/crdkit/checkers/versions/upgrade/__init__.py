"""Upgrades CRD manifests from apiextensions.k8s.io/v1beta1, removed in Kubernetes 1.22, to v1."""
