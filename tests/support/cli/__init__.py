"""Helpers for the tests of ``crdkit.cli``."""
