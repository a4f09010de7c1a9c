"""The errors and warnings that ``crdkit validate``, ``lint`` and ``test`` report, and their output formats."""
