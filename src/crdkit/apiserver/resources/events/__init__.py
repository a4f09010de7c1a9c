"""Implements the events.k8s.io API group: Event."""
