"""The optional authorizers, and the configuration of their chain."""
