"""The encoding of CEL values in test vectors: ``{"t": type, "v": value}``."""

import base64
import json
import math
from typing import Any

from crdkit.apimachinery.gocompat.fmt import format_float
from crdkit.cel.errors import EvaluationError
from crdkit.cel.openapi.adapters import UnstructuredObject
from crdkit.cel.openapi.unstructured import PreservedUnknown
from crdkit.cel.time_values import format_timestamp
from crdkit.cel.types import Type
from crdkit.cel.values import LISTS, MAPS, NONE, Duration, Optional, Timestamp, Uint, Value, find, type_of

Tagged = dict[str, Any]


def tag(value: Value) -> Tagged:
    """Encode a CEL value."""
    if value is None:
        return {"t": "null"}
    if isinstance(value, bool | str) or (isinstance(value, int) and not isinstance(value, Uint)):
        return {"t": type_of(value).name, "v": value}
    if isinstance(value, Uint):
        return {"t": "uint", "v": int(value)}
    if isinstance(value, float):
        return {"t": "double", "v": _double(value)}
    if isinstance(value, bytes):
        return {"t": "bytes", "v": base64.b64encode(value).decode()}
    if isinstance(value, LISTS):
        return {"t": "list", "v": [tag(element) for element in _elements(value)]}
    if isinstance(value, MAPS):
        absent = isinstance(value, UnstructuredObject)
        entries = [
            [{"t": "nil"}, {"t": "nil"}] if absent and key is None else [tag(key), _attempt(value, key)]
            for key in value
        ]
        return {"t": "map", "v": sorted(entries, key=lambda entry: json.dumps(entry[0], sort_keys=True))}
    return _tag_other(value)


def _elements(value: Value) -> Any:
    return value if isinstance(value, list) else value.each()


def _attempt(container: Value, key: Value) -> Tagged:
    try:
        return tag(find(container, key))
    except EvaluationError as error:
        return {"t": "error", "v": str(error)}


def _tag_other(value: Value) -> Tagged:
    if isinstance(value, Timestamp):
        return {"t": "timestamp", "v": format_timestamp(Timestamp(value.nanos))}
    if isinstance(value, Duration):
        return {"t": "duration", "v": value.nanos}
    if isinstance(value, Type):
        return {"t": "type", "v": value.name}
    if isinstance(value, Optional):
        return {"t": "optional", "v": None if value is NONE else tag(value.value)}
    if isinstance(value, EvaluationError):
        return {"t": "error", "v": str(value)}
    if isinstance(value, PreservedUnknown):
        return {"t": "unknown", "v": value.raw}
    return {"t": type_of(value).name, "v": str(value)}


def _double(value: float) -> str:
    if math.isnan(value):
        return "NaN"
    return format_float(value, high=6)
