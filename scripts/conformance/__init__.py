"""Runs the specs of Kubernetes' end-to-end suite against crdkit's simulated cluster."""
