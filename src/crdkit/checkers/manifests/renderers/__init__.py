"""The rules of Helm, kustomize, Flux and Argo CD: which files each reads, and which objects it makes of them."""
