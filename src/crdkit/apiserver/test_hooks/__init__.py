"""Fault injection and request recording, for the pytest fixture and ``crdkit serve --fault-injection``."""
