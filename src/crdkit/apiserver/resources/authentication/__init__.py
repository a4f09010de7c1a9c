"""Implements the authentication.k8s.io API group: SelfSubjectReview and TokenReview."""
