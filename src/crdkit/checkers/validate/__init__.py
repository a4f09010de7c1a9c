"""Validation of sets of manifests, for `crdkit validate`."""
