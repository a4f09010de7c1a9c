"""What all built-in kinds share: their base strategy, codec and resource, and the table of per-kind modules."""
