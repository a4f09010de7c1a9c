"""Matches and locates the fields of a CRD that findings name, such as ``spec.ports[*].name``."""

from __future__ import annotations

import re
from collections.abc import Iterable
from fnmatch import fnmatchcase
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at

_STEP: Final = re.compile(r"\[\*\]|[^.\[]+")
_KEYWORDS: Final = {"[*]": ".items", "*": ".additionalProperties"}


def matches_any(field: str, patterns: Iterable[str]) -> bool:
    """Return whether a field is at or below one of the patterns of ``--ignore-field``, where ``*`` is any text."""
    for pattern in patterns:
        escaped = pattern.removeprefix(".").replace("[", "[[]")
        if fnmatchcase(field, escaped) or fnmatchcase(field, f"{escaped}[.[]*"):
            return True
    return False


def manifest_path(crd: JsonObject, version: str, field: str) -> str:
    """Return the path of a field's schema in the manifest of a CRD, or of all its versions if it lacks ``version``."""
    names = [entry.get("name") for entry in items_at(crd, "spec", "versions")]
    if version not in names:
        return "spec.versions"
    steps = (_KEYWORDS.get(step, f".properties[{step}]") for step in _STEP.findall(field))
    return f"spec.versions[{names.index(version)}].schema.openAPIV3Schema{''.join(steps)}"
