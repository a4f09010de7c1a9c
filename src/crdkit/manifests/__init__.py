"""Reading Kubernetes objects from files, with line numbers."""
