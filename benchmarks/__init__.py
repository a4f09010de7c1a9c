"""Performance benchmarks. Run them with ``python -m benchmarks``."""
