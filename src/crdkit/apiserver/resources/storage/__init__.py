"""Implements the storage.k8s.io API group, with kinds such as StorageClass and CSIDriver."""
