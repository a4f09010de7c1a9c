"""Implements the rbac.authorization.k8s.io API group, with kinds such as Role and RoleBinding."""
