"""The subcommands of ``crdkit storage``."""
