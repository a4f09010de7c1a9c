"""Parsing and matching of label and field selectors."""
