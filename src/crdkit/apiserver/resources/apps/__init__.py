"""Implements the apps API group, with kinds such as Deployment and StatefulSet."""
