"""Reduces an object that shows a problem to the fields that cause it."""
