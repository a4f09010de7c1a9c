"""The API group resource.k8s.io, for dynamic resource allocation."""
