"""Reading Kubernetes objects from files and repositories, with line numbers. Start with `loading.load`."""
