"""Implements the certificates.k8s.io API group: CertificateSigningRequest."""
