"""Conversion between objects and the bytes of requests, storage and responses."""
