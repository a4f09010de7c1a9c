"""The documents that describe the server: API discovery, ``/version`` and the index of paths."""
