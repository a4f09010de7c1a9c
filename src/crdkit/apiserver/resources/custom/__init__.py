"""Custom resources, served according to their CRD."""
