"""Pods and their subresources. Workloads share the rules for pod templates through `template`."""
