"""Validates objects with variables or encrypted fields, whose values are not known."""
