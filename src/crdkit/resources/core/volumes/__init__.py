"""PersistentVolume and PersistentVolumeClaim (v1)."""
