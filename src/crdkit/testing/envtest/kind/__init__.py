"""A stand-in for ``kind``, whose only cluster is the server of ``crdkit run``."""
