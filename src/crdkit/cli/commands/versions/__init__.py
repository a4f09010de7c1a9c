"""The subcommands of ``crdkit versions``."""
