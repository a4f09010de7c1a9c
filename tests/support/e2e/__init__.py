"""Helpers for the tests that run several processes."""
