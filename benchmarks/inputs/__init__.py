"""Makes CRDs, objects and other inputs from a seed."""
