"""Defaults, validation and subresources of Pods. Kinds with a pod template reuse them through `template`."""
