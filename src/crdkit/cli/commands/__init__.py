"""One module per command, imported only when that command runs. Register new ones in `crdkit.cli.main`."""
