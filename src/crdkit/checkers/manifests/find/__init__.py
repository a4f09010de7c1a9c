"""Finds the files that a path, a pattern, a URL or a git revision names."""
