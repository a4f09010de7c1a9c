"""Conversion between objects and the bytes of requests and storage."""
