"""The cel-go extension libraries that Kubernetes enables: strings, lists and sets."""
