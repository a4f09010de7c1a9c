"""Renders Helm charts, on their own and for the releases of Flux and Argo CD."""
