"""Builds response bodies and watch events from stored objects, and caches them."""
