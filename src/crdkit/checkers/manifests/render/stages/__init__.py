"""The stages that turn local files into objects. `crdkit.checkers.manifests` lists them in order."""
