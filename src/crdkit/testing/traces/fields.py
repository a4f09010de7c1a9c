"""Puts the fields that a write has changed into few words, as in ``spec.replicas: 1 -> 3``."""

from collections.abc import Iterable
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import METADATA, ROOT, Key
from crdkit.apimachinery.meta.shortening import shortened, with_total
from crdkit.apimachinery.meta.types import ABSENT, Json
from crdkit.apiserver.trace.differences import Difference, differences
from crdkit.apiserver.trace.lines import ChangeLine, Request

_MAX_VALUE_LENGTH: Final = 60
_MAX_OLD_LENGTH: Final = 44
_CONTEXT_LENGTH: Final = 12
_IDENTITY: Final = (ROOT / "apiVersion", ROOT / "kind", METADATA / "name", METADATA / "namespace")
_BOOKKEEPING: Final = ("Time", "observedGeneration", "GracePeriodSeconds", "last-applied-configuration]", ".uid")
"""The endings of the paths that are listed last, since they change together with others and say less."""


class Field(NamedTuple):
    """The ``old`` and the ``new`` value at a ``path``. Either may be `ABSENT`."""

    path: str
    old: Json
    new: Json


def changed_fields(change: ChangeLine) -> list[Field]:
    """Return the fields that an update has changed, or those of a new object, with its metadata last."""
    found = list(filter(_is_informative, differences(change.previous, change.object)))
    if change.operation == "create":
        found.sort(key=lambda difference: difference.path.is_within(METADATA))
    return [Field(paths.format_path(path), old, new) for path, old, new in found]


def _is_informative(difference: Difference) -> bool:
    """Return whether a difference says more than the name of its object, or the type of its condition."""
    path = difference.path
    is_item_type = len(path) > 1 and path[-1] == "type" and isinstance(path[-2], Key)
    return path not in _IDENTITY and not (is_item_type and path[-2] in (difference.old, difference.new))


def attempted_fields(request: Request) -> list[Field]:
    """Return the fields that a rejected write would have changed. Those of a Secret have no values."""
    return [
        Field(str(item.get("path")), item.get("old", ABSENT), item.get("new", ABSENT)) for item in request.attempted
    ]


def describe_fields(fields: Iterable[Field], length: int) -> str:
    """Return as many fields as fit into ``length`` characters, and the number of the others.

    A field with the same parent as the one before it is abbreviated, as in ``spec.a = 1, .b = 2``.
    """
    ordered = sorted(fields, key=_place)
    texts: list[str] = []
    previous_parent = ""
    for field in ordered:
        parent, _, name = field.path.rpartition(".")
        path = f".{name}" if parent and parent == previous_parent and "]" not in name else field.path
        # The first value can be the error message in a condition, so it may take more of the line.
        limit = _MAX_VALUE_LENGTH if texts else max(_MAX_VALUE_LENGTH, length - len(path) - _MAX_VALUE_LENGTH)
        text = _describe_field(path, field.old, field.new, limit)
        if texts and len(with_total([*texts, text], len(ordered))) > length:
            break
        texts.append(text)
        previous_parent = parent
    return with_total(texts, len(ordered))


def _place(field: Field) -> tuple[bool, bool, bool]:
    """Return the key by which fields are sorted. Operators report errors in conditions, and kopf fills annotations."""
    is_annotation = field.path.startswith("metadata.annotations")
    return field.path.endswith(_BOOKKEEPING), is_annotation, not field.path.startswith("status.conditions[")


def describe_paths(changed: Iterable[str], length: int) -> str:
    """Return as many paths as fit into ``length`` characters, and the number of the others."""
    return describe_fields((Field(path, ABSENT, ABSENT) for path in changed), length)


def _describe_field(path: str, old: Json, new: Json, limit: int) -> str:
    """Return a field with its values. The new one is shortened to about ``limit`` characters."""
    old_text = "(none)" if old is ABSENT else json.encode(old).decode()
    new_text = "(none)" if new is ABSENT else json.encode(new).decode()
    if old is ABSENT:
        return path if new is ABSENT else f"{path} = {shortened(new_text, limit)}"
    if len(old_text) > _MAX_OLD_LENGTH or len(new_text) > limit:
        # Long values, such as configuration files, often differ in one place.
        pairs = enumerate(zip(old_text, new_text, strict=False))
        start = next((position for position, (left, right) in pairs if left != right), 0) - _CONTEXT_LENGTH
        if start > 0:
            old_text = f"...{old_text[start:]}"
            new_text = f"...{new_text[start:]}"
    return f"{path}: {shortened(old_text, _MAX_OLD_LENGTH)} -> {shortened(new_text, limit)}"
