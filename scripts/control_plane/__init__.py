"""Builds and runs the real control plane of a Kubernetes release."""
