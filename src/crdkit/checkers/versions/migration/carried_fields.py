"""Asks a conversion webhook whether it carries a field's values to the storage version and back.

A ``false`` that a dry run returns as absent or false may have been omitted, as Go does, or the webhook may ignore its
field. The two differ only for another value, so one dry run with such a value settles it for all objects.
"""

from collections.abc import Iterator
from functools import cached_property
from itertools import chain, islice
from typing import Final

from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS, Structural
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, ROOT, FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import SUPPORTED
from crdkit.checkers.comparison import is_empty_or_zero
from crdkit.checkers.remote.client import Client
from crdkit.checkers.samples import scalars
from crdkit.checkers.samples.generator import Choices, Generator
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.versions.migration.probes import try_create, try_patch

_PARSED_STRINGS: Final = ("1Gi", "example.com:80", "10%", "a=b", "a,b", "0 1 * * *", "true", '{"a":"b"}')
"""Further strings to try, since a webhook may parse a field whose schema has no format or pattern."""
_MAX_VALUES: Final = 30
"""The number of values to try for a field. Each costs a request, and all are needed only if it is not carried."""


def declared_values(
    value: Json, schema: Structural, path: FieldPath = ROOT, field: FieldPath = ROOT
) -> Iterator[tuple[FieldPath, FieldPath, Json]]:
    """Yield each scalar that a schema declares in an object, after its path and its field, which has wildcards."""
    if isinstance(value, dict):
        for name, child in value.items():
            if not path and name in RESOURCE_FIELDS:
                continue
            if name in schema.properties:
                yield from declared_values(child, schema.properties[name], path / name, field / name)
            elif schema.values:
                yield from declared_values(child, schema.values, path / name, field / ANY_KEY)
    elif isinstance(value, list):
        for index, item in enumerate(value if schema.items else ()):
            assert schema.items
            yield from declared_values(item, schema.items, path / index, field / ANY_ITEM)
    elif value is not None:
        yield path, field, value


def fields_with_values(obj: JsonObject, schema: Structural) -> set[FieldPath]:
    """Return the declared fields in which an object has a scalar that is neither empty nor zero."""
    return {field for _, field, value in declared_values(obj, schema) if not is_empty_or_zero(value)}


def has_value_in(field: FieldPath, fields: set[FieldPath]) -> bool:
    """Return whether some `fields_with_values` include a field, or one inside it."""
    return any(other.is_within(field) for other in fields)


class FieldQuestion:
    """Whether the webhook carries a ``field`` of an old version, which ``has_status`` if it has that subresource."""

    def __init__(self, client: Client, schema: Structural, field: FieldPath, *, has_status: bool) -> None:
        self._client = client
        self._schema = schema
        self._field = field
        self._is_subresource = has_status and field[0] == "status"
        self._root = Node(schema, max(SUPPORTED))

    def ask(self, url: str, obj: JsonObject, path: FieldPath) -> bool | None:
        """Return whether any value survives a dry run, or None if the server accepts none.

        The dry runs start from an example: ``obj``, which was read from ``url`` and has the field at ``path``.
        """
        is_carried = None
        for value in self._values():
            if response := self._response(url, obj, path, value):
                if has_value_in(self._field, fields_with_values(response, self._schema)):
                    return True
                is_carried = False
        return is_carried

    @cached_property
    def _generator(self) -> Generator:
        return Generator(self._root, "", "", Choices())

    def _values(self) -> Iterator[Json]:
        node = self._root.find(self._field)
        assert node is not None
        if node.schema.type == "object":
            values = iter([self._generator.full(node)])
        else:
            values = chain(islice(scalars.candidates(node.schema, node.hints), _MAX_VALUES), _PARSED_STRINGS)
        return islice((value for value in values if not is_empty_or_zero(value) and node.accepts(value)), _MAX_VALUES)

    def _contents(self, obj: JsonObject, path: FieldPath, value: Json) -> Iterator[JsonObject]:
        """Yield the example with a value, and then an object with the other fields that the rules ask for."""
        yield paths.replace(obj, path, value)
        yield self._generator.embed(self._root, self._field, value)

    def _response(self, url: str, obj: JsonObject, path: FieldPath, value: Json) -> JsonObject | None:
        """Return the response to the first dry run with a value that the server accepts."""
        section = str(path[0])
        for content in self._contents(obj, path, value):
            patch = {section: content[section]}
            if self._is_subresource:
                response = try_patch(self._client, f"{url}/status", patch)
            else:  # Only a new object can have another value in an immutable field.
                copy = content | {name: obj[name] for name in RESOURCE_FIELDS}
                response = try_patch(self._client, url, patch) or try_create(self._client, url, copy, {})
            if response:
                return response
        return None
