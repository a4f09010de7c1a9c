"""Explains why a manifest's apiVersion and kind are not served, and suggests what was meant."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from difflib import get_close_matches
from typing import TypeAlias

from crdkit.meta.types import JsonObject
from crdkit.meta.values import string_at
from crdkit.offline.dry_run.crd import is_crd
from crdkit.offline.dry_run.result import ValidationError, ValidationResult
from crdkit.offline.manifests.identity import GroupKind, group_kind

KnownKinds: TypeAlias = Mapping[GroupKind, Sequence[str]]
"""The apiVersions in which each kind is served."""


def may_have_crd(obj: JsonObject, known: KnownKinds) -> bool:
    """Return whether an unrecognized object looks like a custom resource whose CRD the user did not supply.

    Its API group must contain a dot, as ``example.com`` does, and have no ``known`` kinds. Otherwise a typo is the
    more likely explanation.
    """
    group, kind = group_kind(obj)
    return bool(kind) and "." in group and all(other.group != group for other in known)


def similar_group(wanted: GroupKind, known: KnownKinds) -> str | None:
    """Suggest a correction for a misspelled API group: a known group with a similar name that has the same kind."""
    groups = [group for group, kind in known if kind == wanted.kind]
    return next(iter(get_close_matches(wanted.group, groups, cutoff=0.9)), None)


def not_served(obj: JsonObject, known: KnownKinds) -> ValidationResult:
    """Return a failed result, worded as in kubectl, for an object whose apiVersion or kind is missing or unknown.

    The message may include a hint such as ``did you mean apps/v1?``.
    """
    api_version, kind = string_at(obj, "apiVersion"), string_at(obj, "kind")
    if kind and api_version:
        path, hint = _suggest(obj, known)
        message = f'no matches for kind "{kind}" in version "{api_version}"' + (f" ({hint})" if hint else "")
    else:
        path, message = "", f"Object '{'apiVersion' if kind else 'Kind'}' is missing"
    return ValidationResult(404, None, [ValidationError(path, message, "NotFound")], message=message)


def _suggest(obj: JsonObject, known: KnownKinds) -> tuple[str, str]:
    """Guess whether an unrecognized object's ``apiVersion`` or its ``kind`` is wrong.

    Returns the name of that field and a hint such as ``did you mean apps/v1?``, which may be empty.
    """
    if is_crd(obj) and obj["apiVersion"].endswith("/v1beta1"):
        return "apiVersion", "run crdkit upgrade to convert it to v1"
    wanted = group_kind(obj)
    elsewhere = [version for other, versions in known.items() if other.kind == wanted.kind for version in versions]
    if versions := known.get(wanted, elsewhere):
        return "apiVersion", f"did you mean {' or '.join(versions)}?"
    siblings = {kind.lower(): kind for group, kind in known if group == wanted.group}
    if wanted in known or not siblings:
        return "apiVersion", ""
    matches = get_close_matches(wanted.kind.lower(), siblings)
    return "kind", f"did you mean {siblings[matches[0]]}?" if matches else ""
