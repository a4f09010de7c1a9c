"""Cascading deletion by owner references: https://kubernetes.io/docs/concepts/architecture/garbage-collection/."""
