"""Renders Helm charts."""
