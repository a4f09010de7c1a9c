"""The aggregation layer: the APIs that APIServices delegate to extension API servers, and the client for those."""
