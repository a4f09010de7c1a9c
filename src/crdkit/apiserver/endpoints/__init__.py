"""Translation between HTTP and the registry: request parsing, routing, content negotiation and responses."""
