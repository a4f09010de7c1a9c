"""Object metadata, errors, built-in types, codecs and patches, as in k8s.io/apimachinery."""
