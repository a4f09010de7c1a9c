"""Validation shared by many kinds: names, ObjectMeta, field managers and webhook client configuration."""
