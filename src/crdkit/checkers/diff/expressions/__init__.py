"""Static analysis of CEL rules and patterns, which proves a change to one of them compatible."""
