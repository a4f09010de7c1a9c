"""The ``crdkit`` command line."""
