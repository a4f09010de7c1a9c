"""Reports duplicate keys inside the values of a JSON Patch, as kube-apiserver's field validation does.

For example, setting ``/spec`` to ``{"a": 1, "a": 2}`` gives ``duplicate field "spec.a"``.
"""

import re
from collections.abc import Sequence
from typing import Final

from crdkit.apimachinery.gocompat import numeric
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.apimachinery.patch import json_patch

_SETS_VALUE: Final = frozenset(("add", "replace"))
_in_value = re.compile(r'duplicate field "\[(\d+)\]\.value(.+)"').fullmatch


def find_duplicates(document: JsonObject, operations: Sequence[JsonObject], duplicates: Sequence[str]) -> list[str]:
    """Rewrite the paths in a JSON Patch's "duplicate field" messages so that they point into the patched object.

    For example, if the first operation sets ``/spec`` to ``{"a": 1, "a": 2}``, then ``[0].value.a`` becomes
    ``spec.a``. ``document`` is the patched object. A message is dropped if a later operation changed the value.
    """
    messages = []
    for message in duplicates:
        if (match := _in_value(message)) is None:
            continue
        operation = operations[int(match[1])]
        path = _value_path(document, operation) if operation.get("op") in _SETS_VALUE else None
        if path is not None:
            messages.append(f'duplicate field "{(path + match[2]).removeprefix(".")}"')
    return messages


def _value_path(document: Json, operation: JsonObject) -> str | None:
    """Return where a JSON Patch operation put its value in the patched document, such as ``.spec.ports[0]``.

    Returns None if a later operation changed or removed that value.
    """
    path, value = "", document
    for name in json_patch.split_pointer(operation["path"]):
        if type(value) is dict and name in value:
            path, value = f"{path}.{name}", value[name]
        elif type(value) is list and (index := _index(name, len(value))) is not None:
            path, value = f"{path}[{index}]", value[index]
        else:
            return None
    return path if deep_equal(value, operation.get("value")) else None


def _index(name: str, size: int) -> int | None:
    index = size - 1 if name == "-" else numeric.parse_decimal(name) if name.removeprefix("-").isdecimal() else size
    return index % size if -size <= index < size else None
