"""Checks that every `re` pattern in crdkit runs in linear time. Run it with ``python -m scripts.regex_audit``."""
