"""Implements the certificates.k8s.io API group: requests for certificates, and ClusterTrustBundle."""
