"""Replaces the values of a live Secret before anything else sees them.

The input can have an admission policy, and that can print or test whatever the in-memory server stores. So the server
never gets a value that the input does not have already. A stand-in differs from the manifest's value just as the real
one does, which is all that an immutable Secret or a conflict between field managers depends on.
"""

import base64
import secrets
from collections.abc import Sequence
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at, string_at
from crdkit.apiserver.managedfields.last_applied import ANNOTATION

_PUBLIC_ANNOTATIONS: Final = ("helm.sh/", "meta.helm.sh/", "kubernetes.io/service-account.")
"""The prefixes of the annotations that decide how a Secret is applied. Many tools copy its values into others."""


def without_values(live: JsonObject, manifests: Sequence[JsonObject]) -> JsonObject:
    """Return a Secret with a stand-in for each value and annotation that none of its ``manifests`` has."""
    hidden = dict(live)
    for field in {"data", "stringData"} & live.keys():
        values = {key: _value(string_at(live, field, key), field, key, manifests) for key in mapping_at(live, field)}
        hidden[field] = values
    if annotations := mapping_at(live, "metadata", "annotations"):
        annotations = {name: _annotation(name, string_at(value), manifests) for name, value in annotations.items()}
        hidden["metadata"] = live["metadata"] | {"annotations": annotations}
    return hidden


def _value(text: str, field: str, key: str, manifests: Sequence[JsonObject]) -> str:
    """Return a value of ``data`` or ``stringData`` if a manifest has it in either form, and otherwise a stand-in."""
    content = _content(text, field)
    for manifest in manifests:
        for other in ("data", "stringData"):
            if key in mapping_at(manifest, other) and _content(string_at(manifest, other, key), other) == content:
                return text
    return base64.b64encode(_stand_in().encode()).decode() if field == "data" else _stand_in()


def _content(text: str, field: str) -> bytes:
    try:
        return base64.b64decode(text) if field == "data" else text.encode(errors="replace")
    except ValueError:  # The server rejects such a manifest.
        return text.encode(errors="replace")


def _annotation(name: str, value: str, manifests: Sequence[JsonObject]) -> str:
    is_known = any(mapping_at(manifest, "metadata", "annotations").get(name) == value for manifest in manifests)
    if is_known or name.startswith(_PUBLIC_ANNOTATIONS):
        return value
    if name == ANNOTATION:  # kubectl needs its keys, to remove those that a manifest no longer has.
        try:
            return json.encode(without_values(mapping_at(json.decode(value.encode())), manifests)).decode()
        except json.JsonError:
            return ""
    return _stand_in()


def _stand_in() -> str:
    """Return a value that no manifest has. It is a JSON object, as some types of Secret require."""
    return f'{{"hidden":"{secrets.token_hex(8)}"}}'
