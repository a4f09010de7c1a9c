"""Helpers for the tests of the storage drivers."""
