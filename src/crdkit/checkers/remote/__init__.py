"""A client for other Kubernetes API servers."""

from __future__ import annotations


def missing_requirement() -> str | None:
    """Return a hint if lightkube is absent or too old. Call this before creating a client or importing `kubeconfig`."""
    from importlib import metadata  # noqa: PLC0415 (slow to import)

    if any(found.version.startswith("1.") for found in metadata.distributions(name="lightkube")):
        return None
    return "connecting to a cluster needs lightkube 1.x: run pip install '.[cluster]' in a clone of crdkit"
