"""The server's write pipeline and conversion without storage. Implements the public `crdkit.CRD` API."""
