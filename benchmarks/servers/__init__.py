"""Starts crdkit, the real server and their helpers, and measures them."""
