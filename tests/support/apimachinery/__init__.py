"""Helpers for the tests of ``crdkit.apimachinery``."""
