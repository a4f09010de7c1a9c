"""Keeps tests from the user's own clusters."""
