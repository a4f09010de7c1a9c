"""Helpers for the tests of ``crdkit.apiextensions``."""
