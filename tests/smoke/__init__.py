"""Checks of an installed crdkit."""
