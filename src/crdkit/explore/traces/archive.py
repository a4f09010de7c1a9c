"""Saves explorations as compressed JSON, and loads them. Loading creates only the types that `Exploration` declares."""

from __future__ import annotations

import dataclasses
import enum
import gzip
import types
import typing
import zlib
from functools import cache
from pathlib import Path
from typing import Any, Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import FieldPath, Key
from crdkit.explore.traces.trace import Exploration

_FORMAT: Final = "crdkit explore traces, version 6"
_TYPE_KEY: Final = "class"
_type_hints: Final = cache(typing.get_type_hints)


def save(explorations: list[Exploration], path: Path) -> None:
    """Write the explorations of all alternatives to a file. Raises `OSError`."""
    data = json.encode({"format": _FORMAT, "explorations": _encode(explorations)})
    path.write_bytes(gzip.compress(data, compresslevel=3))


def load(path: Path) -> list[Exploration]:
    """Read a file from `save`. Raises `OSError`, or `ValueError` if it is not one."""
    data = path.read_bytes()
    try:
        content = json.decode(gzip.decompress(data))
        if content["format"] != _FORMAT or not content["explorations"]:
            raise ValueError(content["format"])  # noqa: TRY301 (reported like any other wrong content)
        return [_decode(Exploration, value) for value in content["explorations"]]
    except (OSError, EOFError, zlib.error, ValueError, LookupError, TypeError, AttributeError) as error:
        raise ValueError("expected a file from --save of this version of crdkit") from error


def _encode(value: Any) -> Any:
    """Return a value as JSON. A dataclass also gets the name of its class, by which `_decode_union` recognizes it."""
    if isinstance(value, enum.Enum):
        return value.value
    if isinstance(value, Key):
        return {"key": str(value)}
    if dataclasses.is_dataclass(value):
        content = {field.name: _encode(getattr(value, field.name)) for field in dataclasses.fields(value)}
        return content | {_TYPE_KEY: type(value).__name__}
    if isinstance(value, list | tuple | frozenset):
        return [_encode(item) for item in value]
    return value


def _decode(annotation: Any, value: Any) -> Any:
    """Turn JSON from `_encode` back into a value of the type ``annotation``. An absent field gets its default."""
    origin = typing.get_origin(annotation)
    arguments = typing.get_args(annotation)
    if origin in (types.UnionType, typing.Union):
        return _decode_union(arguments, value)
    if origin in (list, frozenset):
        return origin(_decode(arguments[0], item) for item in value)
    if origin is tuple:
        return tuple(_decode(argument, item) for argument, item in zip(arguments, value, strict=True))
    if origin is dict:
        return dict(value)
    if dataclasses.is_dataclass(annotation) and isinstance(annotation, type):
        hints = _type_hints(annotation)
        names = [field.name for field in dataclasses.fields(annotation) if field.name in value]
        return annotation(**{name: _decode(hints[name], value[name]) for name in names})
    if annotation is FieldPath:
        return FieldPath(Key(step["key"]) if isinstance(step, dict) else step for step in value)
    if issubclass(annotation, tuple):
        return annotation(*map(_decode, _type_hints(annotation).values(), value))
    return annotation(value)


def _decode_union(alternatives: tuple[Any, ...], value: Any) -> Any:
    """Return an optional value, or one of several dataclasses."""
    if value is None and types.NoneType in alternatives:
        return None
    if isinstance(value, dict):
        by_name = {alternative.__name__: alternative for alternative in alternatives}
        return _decode(by_name[value[_TYPE_KEY]], value)
    return _decode(alternatives[0], value)
