"""Helpers for the tests of ``crdkit.apiserver``."""
