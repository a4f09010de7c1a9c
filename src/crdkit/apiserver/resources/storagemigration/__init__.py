"""Implements the storagemigration.k8s.io API group: StorageVersionMigration."""
