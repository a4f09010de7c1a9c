"""Compares what comes back with what was sent, and decides which problem each difference is."""
