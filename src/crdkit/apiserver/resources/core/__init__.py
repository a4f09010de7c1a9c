"""Implements the core API group, with kinds such as Pod, Service and ConfigMap."""
