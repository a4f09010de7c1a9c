"""The benchmark of every feature. Run it with ``python -m benchmarks``."""
