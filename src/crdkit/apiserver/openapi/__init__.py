"""The OpenAPI documents of the server: one v3 document per group version, and a single v2 document."""
