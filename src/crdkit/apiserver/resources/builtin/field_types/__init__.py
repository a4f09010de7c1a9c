"""Parsing and validation of field types that several kinds use, such as IP addresses and resource lists."""
