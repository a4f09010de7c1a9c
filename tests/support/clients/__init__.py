"""Helpers for the tests with real clients."""
