"""The base strategy, codec and resource of built-in kinds, and the table of per-kind modules."""
