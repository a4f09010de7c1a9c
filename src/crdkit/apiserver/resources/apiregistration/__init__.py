"""Implements the apiregistration.k8s.io API group: APIService."""
