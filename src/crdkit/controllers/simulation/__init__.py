"""Simulated workloads: controllers that make pods appear and become ready although nothing runs."""
