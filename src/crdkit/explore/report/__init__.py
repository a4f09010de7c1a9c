"""Formats the findings and results of an exploration as text, as HTML, and in the formats of the checkers."""
