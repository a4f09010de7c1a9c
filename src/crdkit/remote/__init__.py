"""A client for other Kubernetes API servers, and storage version migration through it."""
