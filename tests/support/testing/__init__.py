"""Helpers for the tests of ``crdkit.testing``."""
