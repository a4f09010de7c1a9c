"""Tools for developing crdkit. Run each from the root of the repository, as CONTRIBUTING.md describes."""
