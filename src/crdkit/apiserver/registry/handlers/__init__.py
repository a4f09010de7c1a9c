"""Handlers for the API verbs."""
