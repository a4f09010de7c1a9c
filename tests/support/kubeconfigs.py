"""Writes kubeconfig files with arbitrary settings."""

import json
from pathlib import Path
from typing import Any


def write_kubeconfig(directory: Path, cluster: Any, user: Any = None) -> Path:
    """Write a kubeconfig whose current context, ``x``, has this cluster and user, and return its path."""
    config = {
        "clusters": [{"name": "c", "cluster": cluster}],
        "users": [{"name": "u", "user": user or {}}],
        "contexts": [{"name": "x", "context": {"cluster": "c", "user": "u"}}],
        "current-context": "x",
    }
    path = directory / "config"
    path.write_text(json.dumps(config))
    return path
