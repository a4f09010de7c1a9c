"""Generates the custom resources with which a conversion is tested."""
