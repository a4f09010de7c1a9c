"""Validation of pod specs, written as tables of `crdkit.resources.builtin.rules`. Start at `spec`."""
