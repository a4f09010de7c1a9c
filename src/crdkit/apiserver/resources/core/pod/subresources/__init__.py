"""The subresources of Pods that change them: status, ephemeralcontainers, resize, binding and eviction."""
