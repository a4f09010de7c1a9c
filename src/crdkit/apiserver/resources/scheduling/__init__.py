"""Implements the scheduling.k8s.io API group: PriorityClass."""
