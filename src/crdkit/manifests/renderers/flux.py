"""Reads Flux Kustomizations: the directory that each builds, the changes that it makes, and its variables.

See https://fluxcd.io/flux/components/kustomize/kustomizations/.
"""

from __future__ import annotations

import base64
import binascii
import os
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Final

from crdkit.gocompat import json
from crdkit.manifests import files
from crdkit.manifests.documents import Document
from crdkit.manifests.identity import GroupKind, group_kind
from crdkit.manifests.variables import OTHERS, UNKNOWN
from crdkit.meta.types import Json, JsonObject
from crdkit.meta.values import string_at

GROUP: Final = "kustomize.toolkit.fluxcd.io"
_SAME_NAMES: Final = {"targetNamespace": "namespace", "namePrefix": "namePrefix", "nameSuffix": "nameSuffix"}


def is_kustomization(value: JsonObject) -> bool:
    """Return whether an object is a Flux Kustomization."""
    return group_kind(value) == GroupKind(GROUP, "Kustomization") and isinstance(value.get("spec"), dict)


def target(value: JsonObject, file: Path, checkout: files.Checkout) -> Path | None:
    """Return the local directory that the Flux Kustomization in ``file`` builds, or None if there is none.

    The root of its source is not stated anywhere, so the outermost directory above the file that fits is assumed.
    """
    path = os.path.normpath(string_at(value, "spec", "path").lstrip("/") or ".")
    # An ExternalArtifact can rearrange directories, so a short path could match another one by chance.
    is_rearranged = string_at(value, "spec", "sourceRef", "kind") == "ExternalArtifact" and os.sep not in path
    if path == "." or "\0" in path or is_rearranged:
        return None
    found = [parent for parent in reversed(file.parents) if os.path.isdir(parent / path)]  # noqa: PTH112 (long names)
    return next((files.real(root / path) for root in found if root.is_relative_to(files.real(checkout.root))), None)


def transformations(value: JsonObject, directory: Path) -> JsonObject:
    """Return the kustomize fields that a Flux Kustomization adds to the kustomization in ``directory``."""
    spec = value["spec"]
    fields: JsonObject = {name: spec[field] for field, name in _SAME_NAMES.items() if string_at(spec, field)}
    components = [directory / name for name in _items(spec, "components") if isinstance(name, str)]
    optional = spec.get("ignoreMissingComponents") is True
    fields["components"] = [str(path) for path in components if not optional or os.path.isdir(path)]  # noqa: PTH112
    fields["images"] = _items(spec, "images")
    fields["patches"] = [
        {name: patch[name] for name in ("patch", "target") if name in patch}
        for patch in _items(spec, "patches")
        if isinstance(patch, dict)
    ]
    if isinstance(common := spec.get("commonMetadata"), dict):
        metadata = {name: values for name in ("labels", "annotations") if (values := _strings(common.get(name)))}
        patch = {"apiVersion": "v1", "kind": "Any", "metadata": {"name": "any"} | metadata}
        fields["patches"].append({"patch": json.encode(patch).decode(), "target": {"kind": ".*"}})
    return {name: field for name, field in fields.items() if field}


def variables(value: JsonObject, *candidates: Sequence[Document]) -> dict[str, str] | None:
    """Return the variables of a Flux Kustomization, or None if it does not substitute.

    Its ConfigMaps and Secrets are taken from the first of the ``candidates`` that has them.
    """
    post_build = value["spec"].get("postBuild")
    if not isinstance(post_build, dict):
        return None
    found: dict[str, str] = {}
    for reference in _items(post_build, "substituteFrom"):
        for documents in candidates:
            if sources := [it.value for it in documents if _is_source(it.value, reference, value)]:
                found |= agreed(map(_data, sources))
                break
        else:
            if not (isinstance(reference, dict) and reference.get("optional") is True):
                found = {OTHERS: UNKNOWN}  # The cluster has this source, and it can override any earlier value.
    found |= _strings(post_build.get("substitute"))
    # The value of an encrypted or unresolved entry is unknown, but it still overrides earlier ones.
    return {name: UNKNOWN if "ENC[" in it or "${" in it else it.replace("\n", "") for name, it in found.items()}


def agreed(mappings: Iterable[Mapping[str, str]]) -> dict[str, str]:
    """Merge sets of variables. Those that have different values become unknown."""
    values: dict[str, set[str]] = {}
    for mapping in mappings:
        for name, text in mapping.items():
            values.setdefault(name, set()).add(text)
    return {name: min(texts) if len(texts) == 1 else UNKNOWN for name, texts in values.items()}


def _is_source(value: JsonObject, reference: Json, kustomization: JsonObject) -> bool:
    if value.get("kind") != string_at(reference, "kind"):
        return False
    namespaces = {string_at(it, "metadata", "namespace") for it in (value, kustomization)} - {""}  # May be set later.
    return string_at(value, "metadata", "name") == string_at(reference, "name") and len(namespaces) < 2


def _data(source: JsonObject) -> dict[str, str]:
    data = _strings(source.get("data"))
    if source["kind"] == "Secret":
        data = {name: _decode(text) for name, text in data.items()} | _strings(source.get("stringData"))
    return data


def _decode(text: str) -> str:
    try:
        return base64.b64decode(text, validate=True).decode()
    except (binascii.Error, ValueError):
        return UNKNOWN


def _strings(value: Json) -> dict[str, str]:
    return {name: text for name, text in value.items() if isinstance(text, str)} if isinstance(value, dict) else {}


def _items(value: JsonObject, field: str) -> list[Json]:
    return items if isinstance(items := value.get(field), list) else []
