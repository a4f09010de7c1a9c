"""Tools for writing CEL validation rules: cost reports and evaluation."""
