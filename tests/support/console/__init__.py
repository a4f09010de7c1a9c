"""Helpers for the tests of ``crdkit.console``."""
