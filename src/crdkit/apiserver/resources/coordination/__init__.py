"""Implements the coordination.k8s.io API group: Lease."""
