"""API machinery shared by all packages: object metadata, field errors, Status, selectors and versions."""
