"""Turns text into objects with their line numbers, and reads what a single object says about itself."""
