"""``crdkit test``: YAML test cases for CRDs, and the coverage of their CEL rules."""
