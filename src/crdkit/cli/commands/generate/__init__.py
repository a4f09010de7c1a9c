"""The subcommands of ``crdkit generate``."""
