"""Runs Helm and kustomize on the files that were found, and accounts for every file."""
