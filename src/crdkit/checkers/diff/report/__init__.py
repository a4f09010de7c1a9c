"""The output of ``crdkit diff``."""
