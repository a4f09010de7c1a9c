"""Implements the apiextensions.k8s.io API group, and tracks which custom resources the stored CRDs define."""
