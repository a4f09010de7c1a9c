"""Renders what Flux Kustomizations and HelmReleases deploy."""
