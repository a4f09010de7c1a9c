"""Defaults, validation and table columns for PersistentVolumes and PersistentVolumeClaims (core/v1)."""
