"""Helpers for the tests of ``crdkit.simulation``."""
