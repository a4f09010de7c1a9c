"""Builds kustomizations."""
