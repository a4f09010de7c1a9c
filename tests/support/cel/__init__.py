"""Helpers for the tests of ``crdkit.cel``."""
