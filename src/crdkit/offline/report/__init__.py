"""Findings and their output formats."""
