"""Compile and evaluate the CEL expressions of admission policies and match conditions."""
