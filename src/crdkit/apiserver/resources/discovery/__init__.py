"""Implements the discovery.k8s.io API group: EndpointSlice."""
