"""Helpers for the tests of ``crdkit.checkers``."""
