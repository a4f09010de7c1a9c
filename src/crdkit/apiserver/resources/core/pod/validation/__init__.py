"""Validation of pod specs, with one module per topic. The `spec` module combines them and is the place to start."""
