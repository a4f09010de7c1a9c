"""Implements the node.k8s.io API group: RuntimeClass."""
