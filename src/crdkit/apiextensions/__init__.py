"""CustomResourceDefinitions and their schemas, as in k8s.io/apiextensions-apiserver."""
