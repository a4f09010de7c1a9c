"""Runs the same workload on crdkit and on another API server: ``python -m benchmarks.compare``."""
