"""Renders what Argo CD Applications and ApplicationSets deploy."""
