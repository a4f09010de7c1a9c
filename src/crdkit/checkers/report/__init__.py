"""The findings that the checkers and ``crdkit explore`` report, and their output formats."""
