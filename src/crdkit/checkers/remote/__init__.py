"""A client for other Kubernetes API servers, which connects as kubectl does."""
