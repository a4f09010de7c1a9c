"""Finds a ``false``, ``0`` or ``""`` that a webhook does not convert, and that a new default may therefore replace.

Suppose that ``enabled`` has become ``active``, with the default true, and the webhook has forgotten the field. A dry
run then returns ``enabled`` as absent or false, as with a correct webhook in Go, although true would be stored. The two
differ only for another value, which the correct webhook keeps. `lost_values` covers a field that has kept its path.
"""

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from http import HTTPStatus

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, ROOT, FieldPath, format_path
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apiserver.registry.encoding.patch_types import JSON_PATCH
from crdkit.checkers.comparison import CONVERTIBLE_METADATA, is_empty_or_zero, show
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.samples.scalars import other_values
from crdkit.checkers.versions.migration.lost_values import DryRun, Problem
from crdkit.checkers.versions.migration.probes import FIELD_MANAGER, REJECTED_CONTENT


def find_forgotten_zeros(
    client: Client, url: str, dry_run: DryRun, written: DryRun, *, has_status: bool
) -> Iterator[Problem]:
    """Yield a problem for each zero of an old version's ``dry_run`` that a new default may replace. Raises `ApiError`.

    ``url`` is the path of the object in that version, which ``has_status`` if it has that subresource. ``written`` is
    the dry run in the version that the migration writes. A default counts even if its object does not get that now:
    the object may be an earlier webhook's copy, and a client may add the missing parent of the field.
    """
    for path, value in _moved_zeros(dry_run, written.schema):
        # A webhook may move a field within the spec or the status, but hardly from one to the other.
        new_defaults = _new_defaults(dry_run.schema, written.schema, ROOT)
        candidates = [default for default in new_defaults if (default[0] == "status") == (path[0] == "status")]
        if candidates and not _keeps_other_value(client, url, dry_run, path, has_status=has_status):
            names = abbreviate([format_path(default) for default in candidates])
            yield Problem(
                f"{format_path(paths.any_items(path))} may be replaced by the default of {names}",
                f"it is {show(value)}, and no dry run shows that the webhook converts it",
            )


def _new_defaults(old: Structural | None, new: Structural, path: FieldPath) -> Iterator[FieldPath]:
    """Yield the pattern of each field that only the ``new`` schema has, and whose default is no zero."""
    if old is None and new.has_default and not is_empty_or_zero(new.default):
        yield path
    for name, field in new.properties.items():
        if field.contains_defaults:
            yield from _new_defaults(old and old.properties.get(name, old.values), field, path / name)
    if new.items:
        yield from _new_defaults(old and old.items, new.items, path / ANY_ITEM)
    if new.values:
        yield from _new_defaults(old and old.values, new.values, path / ANY_KEY)


def with_converted_zeros(client: Client, url: str, dry_run: DryRun, written: DryRun, *, has_status: bool) -> DryRun:
    """Return ``written`` with just those zeros that the present webhook converts, in the fields that have a default.

    Its object is the server's cached copy, which an earlier webhook may have made. The arguments are those of
    `find_forgotten_zeros`.
    """
    obj = written.before
    for path, value in paths.scalars(dry_run.before):
        field = _declared(written.schema, path) if is_empty_or_zero(value) else None
        if not (field and field.has_default and not is_empty_or_zero(field.default)):
            continue
        is_kept = _keeps_other_value(client, url, dry_run, path, has_status=has_status)
        if is_kept is not None:
            obj = paths.replace(obj, path, value if is_kept else ABSENT)
    return written._replace(before=obj)


def _moved_zeros(dry_run: DryRun, new_schema: Structural) -> Iterator[tuple[FieldPath, Json]]:
    """Yield the path and value of each zero that seems unharmed, in a field that the new version has replaced."""
    for path, value in paths.scalars(dry_run.before):
        if path[0] == "metadata" or not is_empty_or_zero(value):
            continue
        new = _declared(new_schema, path)
        has_moved = new is None or bool(new.properties)  # As in ``tls: false`` and ``tls: {enabled: false}``.
        if has_moved and _declared(dry_run.schema, path) and is_empty_or_zero(paths.get(dry_run.after, path)):
            yield path, value


def _declared(root: Structural, path: FieldPath) -> Structural | None:
    """Return the schema of the value at a path, or None if it is not declared."""
    schema = root
    for step in path:
        inner = schema.items if isinstance(step, int) else schema.properties.get(str(step), schema.values)
        if inner is None:
            return None
        schema = inner
    return schema


def _keeps_other_value(client: Client, url: str, dry_run: DryRun, path: FieldPath, *, has_status: bool) -> bool | None:
    """Return whether a field survives a dry run with a value that is no zero, or None if no such value is accepted."""
    schema = _declared(dry_run.schema, path)
    others = other_values(paths.get(dry_run.before, path), schema) if schema else ()
    values = [value for value in others if not is_empty_or_zero(value)]
    is_subresource = has_status and path[0] == "status"
    update = partial(_update, client, f"{url}/status" if is_subresource else url, dry_run.before, path)
    is_kept = _returns_value(update, path, values)
    if is_kept is None and not is_subresource:  # Only a new object can have another value in an immutable field.
        return _returns_value(partial(_create_copy, client, url, dry_run.before, path), path, values)
    return is_kept


def _returns_value(send: Callable[[Json], JsonObject], path: FieldPath, values: Sequence[Json]) -> bool | None:
    """Return whether the response to any of some values has no zero at a path, or None if all are rejected."""
    is_kept = None
    for value in values:
        try:
            response = send(value)
        except ApiError as error:
            # A webhook that cannot parse the value fails the request with 500.
            if error.code not in (*REJECTED_CONTENT, HTTPStatus.INTERNAL_SERVER_ERROR):
                raise
            continue
        if not is_empty_or_zero(paths.get(response, path)):
            return True
        is_kept = False
    return is_kept


def _update(client: Client, url: str, obj: JsonObject, path: FieldPath, value: Json) -> JsonObject:
    """Change a field of the object at ``url`` in a dry run, and return the response."""
    unchanged = {"op": "replace", "path": "/metadata/resourceVersion", "value": obj["metadata"]["resourceVersion"]}
    patch = [unchanged, {"op": "replace", "path": paths.json_pointer(path), "value": value}]
    return client.call("PATCH", f"{url}?dryRun=All&fieldManager={FIELD_MANAGER}", patch, content_type=JSON_PATCH)


def _create_copy(client: Client, url: str, obj: JsonObject, path: FieldPath, value: Json) -> JsonObject:
    """Create a copy of the object at ``url`` in a dry run, with another value in a field, and return the response."""
    collection, _, name = url.rpartition("/")
    metadata = {field: obj["metadata"].get(field) for field in CONVERTIBLE_METADATA} | {"generateName": f"{name}-"}
    copy = paths.replace(obj, path, value) | {"metadata": metadata}
    return client.call("POST", f"{collection}?dryRun=All&fieldManager={FIELD_MANAGER}", copy)
