"""Compares `crdkit validate` with kubectl and Helm on the same files."""
