"""Formats the findings and results of an exploration as text, JSON, JUnit XML and HTML."""
