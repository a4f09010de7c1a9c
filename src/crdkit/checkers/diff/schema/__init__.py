"""The differences between two schemas, and the types that they belong to."""
