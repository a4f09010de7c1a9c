"""Implements the resource.k8s.io API group, with kinds such as ResourceClaim and DeviceClass."""
