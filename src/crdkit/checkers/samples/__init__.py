"""Generation of custom resources that satisfy a schema and its CEL rules."""
