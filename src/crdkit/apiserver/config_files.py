"""Reads the YAML or JSON files that configure a server, such as an AuthenticationConfiguration."""

import logging
from collections.abc import Callable, Collection, Iterable, Iterator
from functools import reduce
from operator import truediv
from pathlib import Path

import msgspec

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import Json

logger = logging.getLogger(__name__)


class Section(msgspec.Struct, rename="camel", forbid_unknown_fields=True, frozen=True, kw_only=True):
    """The base of the types of a configuration file. As in kube-apiserver, an unknown field is an error."""


def parse(data: bytes) -> Json:
    """Return the value of a YAML or JSON file. Raises `ValueError`, also for a duplicate key."""
    try:
        value, duplicates = yaml.decode(data)
    except yaml.YamlError as error:
        raise ValueError(str(error)) from error
    if duplicates:
        raise ValueError(f"strict decoding error: {', '.join(duplicates)}")
    return value


def convert[T](value: Json, model: type[T]) -> T:
    """Return a JSON value as a `msgspec.Struct`. As in Go, a null field counts as omitted. Raises `ValueError`."""
    try:
        return msgspec.convert(_without_nulls(value), model)
    except msgspec.ValidationError as error:
        raise ValueError(str(error)) from error


def convert_kind[T](value: Json, model: type[T], kind: str, api_versions: Collection[str]) -> T:
    """Do what `convert` does, with an object that must have this kind and one of these versions, which are dropped."""
    fields = dict(value) if isinstance(value, dict) else {}
    found = fields.pop("kind", None), fields.pop("apiVersion", None)
    if found not in [(kind, api_version) for api_version in api_versions]:
        expected = " or ".join(api_versions)
        raise ValueError(f"expected the kind {kind} with the apiVersion {expected}, got {found[0]} with {found[1]}")
    return convert(fields, model)


def _without_nulls(value: Json) -> Json:
    if isinstance(value, dict):
        return {key: _without_nulls(item) for key, item in value.items() if item is not None}
    return [_without_nulls(item) for item in value] if isinstance(value, list) else value


def duplicates(values: Iterable[str], path: FieldPath, *below: str) -> Iterator[FieldError]:
    """Yield an error for each repeated value, unless it is empty. Each is ``below`` an item of the list at ``path``."""
    seen = set()
    for index, value in enumerate(values):
        if value and value in seen:
            yield errors.duplicate(reduce(truediv, below, path / index), value)
        seen.add(value)


class ReloadedFile[T]:
    """Provides what ``build`` makes of a file's current content. ``build`` raises `OSError` or `ValueError`.

    The constructor passes those errors on. After a later change to an invalid content, the last valid one stays.
    """

    def __init__(self, path: Path, build: Callable[[bytes], T]) -> None:
        self._path, self._build = path.absolute(), build
        self._content: bytes | None = path.read_bytes()
        self._value = build(self._content)

    def current(self) -> T:
        """Read the file, and build it again if it has changed."""
        previous, self._content = self._content, None
        try:
            self._content = self._path.read_bytes()
            if self._content != previous:
                self._value = self._build(self._content)
        except (OSError, ValueError) as error:
            if self._content != previous:
                logger.warning("keeping the earlier content of %s: %s", self._path, error)
        return self._value
