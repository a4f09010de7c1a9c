"""Reads the annotations of Helm's hooks. See https://helm.sh/docs/topics/charts_hooks/."""

import re
from typing import Final

from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.parse.documents import Document

HOOK: Final = "helm.sh/hook"
WEIGHT: Final = "helm.sh/hook-weight"
_DELETE_POLICY: Final = "helm.sh/hook-delete-policy"
_INTEGER: Final = re.compile(r"[+-]?[0-9]{1,18}")


def events(document: Document) -> set[str]:
    """Return the events for which a manifest is a hook, such as ``pre-install``. A file in ``crds`` has none."""
    return set() if document.is_in_crds_directory else _words(document, HOOK)


def is_installed(document: Document) -> bool:
    """Return whether a manifest is part of an installation, unlike a hook for a test, an upgrade or a deletion."""
    names = events(document)
    return not names or any(name.endswith("-install") for name in names)


def order(hook: Document) -> tuple[int, str]:
    """Return the weight and the name, by which Helm sorts hooks. Ties keep the order of Helm's output, by kind."""
    weight = string_at(hook.value, "metadata", "annotations", WEIGHT)
    return int(weight) if _INTEGER.fullmatch(weight) else 0, string_at(hook.value, "metadata", "name")


def is_temporary(document: Document) -> bool:
    """Return whether an object is a hook that Helm deletes once all hooks of the event have succeeded."""
    return "hook-succeeded" in _delete_policies(document)


def is_recreated(document: Document) -> bool:
    """Return whether an object is a hook whose existing version Helm deletes before it creates the hook."""
    return "before-hook-creation" in _delete_policies(document)


def _delete_policies(hook: Document) -> set[str]:
    if not events(hook) or hook.value.get("kind") == "CustomResourceDefinition":
        return set()
    return _words(hook, _DELETE_POLICY) or {"before-hook-creation"}


def _words(document: Document, annotation: str) -> set[str]:
    text = string_at(document.value, "metadata", "annotations", annotation)
    return {word.strip().lower() for word in text.split(",")} - {""}
