"""Explains why a manifest's apiVersion and kind are not served, and suggests what was meant."""

import re
from collections.abc import Mapping, Sequence
from difflib import get_close_matches
from typing import Final

from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apimachinery.scheme.kinds import known_kinds
from crdkit.checkers.dry_run.result import ValidationResult, error_at
from crdkit.checkers.manifests.parse.identity import GroupKind, builtin_groups, group_kind, is_crd

_VERSION: Final = re.compile(r"/v(\d{1,9})(?:(alpha|beta)(\d{1,9}))?$")
type KnownKinds = Mapping[GroupKind, Sequence[str]]
"""The apiVersions in which each kind is served."""


def may_have_crd(obj: JsonObject, known: KnownKinds) -> bool:
    """Return whether an unrecognized object looks like a custom resource whose CRD the user did not supply.

    Its API group must contain a dot, as ``example.com`` does, and not be built in. Its kind must not be ``known`` in
    that group, even with other capitalization. The group may have other known kinds, since separate products share
    groups: Argo CD and Argo Workflows both use ``argoproj.io``.
    """
    group, kind = group_kind(obj)
    if not kind or "." not in group or group in builtin_groups():
        return False
    return all(other.group != group or other.kind.lower() != kind.lower() for other in known)


def likely_mistake(obj: JsonObject, known: KnownKinds) -> tuple[FieldPath, str] | None:
    """Return the field that may be misspelled and a hint, if an object without a CRD resembles a ``known`` kind.

    The kind is suspect if its group has other known kinds. The group is suspect if the same kind is known in a group
    with nearly the same name, such as ``cert-manager.io`` for ``certmanager.io``. Otherwise the result is None.
    """
    wanted = group_kind(obj)
    if any(other.group == wanted.group for other in known):
        _, hint = _suggest(obj, known)
        return ROOT / "kind", hint or "other kinds of this group have one"
    groups = [group for group, kind in known if kind == wanted.kind]
    similar = get_close_matches(wanted.group, groups, cutoff=0.9)
    if not similar:
        return None
    return ROOT / "apiVersion", f"did you mean the group {similar[0]}?"


def is_newer(obj: JsonObject, api_versions: Sequence[str]) -> bool:
    """Return whether an object's version is later than all ``api_versions``, as ``v2alpha1`` is later than ``v1``."""
    if not api_versions or (own := _release_order(string_at(obj, "apiVersion"))) is None:
        return False
    others = [_release_order(api_version) for api_version in api_versions]
    return all(other is not None and own > other for other in others)


def _release_order(api_version: str) -> tuple[int, str, int] | None:
    """Return a key that sorts versions by the time of their release, or None for an unconventional version."""
    version = _VERSION.search(api_version)
    if version is None:
        return None
    return int(version[1]), version[2] or "stable", int(version[3] or 0)


def not_served(obj: JsonObject, known: KnownKinds, kube: KubeVersion | None = None) -> ValidationResult:
    """Return a failed result, worded as in kubectl, for an object whose apiVersion or kind is missing or unknown.

    The message may include a hint such as ``did you mean apps/v1?``, or the options that turn the API on in ``kube``.
    """
    api_version = string_at(obj, "apiVersion")
    kind = string_at(obj, "kind")
    path = ROOT
    if not kind:
        message = "Object 'Kind' is missing"
    elif not api_version:
        message = "Object 'apiVersion' is missing"
    else:
        message = f'no matches for kind "{kind}" in version "{api_version}"'
        path, hint = _suggest(obj, known)
        if kube and (flags := _enabling_flags(api_version, kind, kube)):
            hint = f"{hint} if the cluster enables it, pass {flags}".strip()
        if hint:
            message += f" ({hint})"
    return ValidationResult(404, None, [error_at(path, message, "NotFound")], message=message)


def _enabling_flags(api_version: str, kind: str, kube: KubeVersion) -> str:
    """Return the options that turn on a built-in kind that is off, or an empty string."""
    flags = []
    for known in known_kinds(kube):
        if (known.api_version, known.kind) == (api_version, kind):
            if not dict(kube.apis).get(known.resource_path, not known.optional):
                flags.append(f"--runtime-config={api_version}=true")
            if known.gate and not is_enabled(known.gate, kube):
                flags.append(f"--feature-gates={known.gate}=true")
    return " ".join(flags)


def _suggest(obj: JsonObject, known: KnownKinds) -> tuple[FieldPath, str]:
    """Guess whether an unrecognized object's ``apiVersion`` or its ``kind`` is wrong.

    Returns the path of that field and a hint such as ``did you mean apps/v1?``, which may be empty.
    """
    if is_crd(obj) and obj["apiVersion"].endswith("/v1beta1"):
        return ROOT / "apiVersion", "run crdkit versions upgrade-v1beta1 to convert it to v1"
    wanted = group_kind(obj)
    elsewhere = [api_version for other in known if other.kind == wanted.kind for api_version in known[other]]
    if versions := known.get(wanted, elsewhere):
        return ROOT / "apiVersion", f"did you mean {' or '.join(versions)}?"
    siblings = {kind.lower(): kind for group, kind in known if group == wanted.group}
    if wanted in known or not siblings:
        return ROOT / "apiVersion", ""
    matches = get_close_matches(wanted.kind.lower(), siblings)
    if not matches:
        return ROOT / "kind", ""
    return ROOT / "kind", f"did you mean {siblings[matches[0]]}?"
