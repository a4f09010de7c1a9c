"""Helpers for the tests of ``crdkit.explore``."""
