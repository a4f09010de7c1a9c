"""Evaluates traces. Nothing here starts a process, reads a clock or talks to a server."""
