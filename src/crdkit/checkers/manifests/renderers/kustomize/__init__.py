"""Builds kustomizations, on their own and for Flux and Argo CD."""
