"""CustomResourceDefinitions: decoding, defaulting, validation and status, and the `model` of a stored CRD."""
