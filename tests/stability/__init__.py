"""Runs the code blocks of the documentation. See docs/development/documentation.md."""
