"""Implements the authorization.k8s.io API group, with kinds such as SubjectAccessReview."""
