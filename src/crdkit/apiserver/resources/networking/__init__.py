"""Implements the networking.k8s.io API group, with kinds such as Ingress and NetworkPolicy."""
