"""Small repositories that are deployed with Argo CD, Flux, Helm or kubectl, and checked with ``crdkit validate``."""
