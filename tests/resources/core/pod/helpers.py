"""Builds pod specs from YAML fragments."""

from __future__ import annotations

import yaml

from crdkit.meta.types import JsonObject


def pod_spec(fragment: str | JsonObject = "") -> JsonObject:
    """Return a spec with the fragment's fields. Its "container" is merged into the only container."""
    fields = yaml.safe_load(f"{{{fragment}}}") if isinstance(fragment, str) else dict(fragment)
    return {"containers": [{"name": "app", "image": "app:1", **fields.pop("container", {})}], **fields}
