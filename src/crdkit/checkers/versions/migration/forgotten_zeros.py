"""Finds a ``false``, ``0`` or ``""`` that a webhook does not convert, and that a new default may therefore replace.

Suppose that ``enabled`` has become ``active``, with the default true, and the webhook has forgotten the field. A dry
run then returns ``enabled`` as absent or false, as with a correct webhook in Go, although true would be stored. The two
differ only for another value, which the correct webhook keeps. `lost_values` covers a field that has kept its path.
"""

from collections.abc import Callable, Iterator
from functools import partial
from http import HTTPStatus

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import FieldPath, format_path
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apiserver.registry.encoding.patch_types import JSON_PATCH
from crdkit.checkers.comparison import CONVERTIBLE_METADATA, is_empty_or_zero, show
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.samples.scalars import other_values
from crdkit.checkers.versions.migration.lost_values import DryRun, Problem, added_defaults
from crdkit.checkers.versions.migration.probes import FIELD_MANAGER, REJECTED_CONTENT


def find_forgotten_zeros(
    client: Client, url: str, dry_run: DryRun, written: DryRun, *, has_status: bool
) -> Iterator[Problem]:
    """Yield a problem for each zero of an old version's ``dry_run`` that a new default may replace. Raises `ApiError`.

    ``url`` is the path of the object in that version, which ``has_status`` if it has that subresource. ``written`` is
    the dry run in the version that the migration writes.
    """
    defaults = [
        default
        for default in added_defaults(written)
        if not is_empty_or_zero(default.after) and _declared(dry_run.schema, default.path) is None
    ]
    if not defaults:
        return
    for path, value in _moved_zeros(dry_run, written.schema):
        # A webhook may move a field within the spec or the status, but hardly from one to the other.
        candidates = [default for default in defaults if (default.path[0] == "status") == (path[0] == "status")]
        if candidates and not _keeps_other_value(client, url, dry_run, path, has_status=has_status):
            names = " or ".join(dict.fromkeys(format_path(paths.any_items(default.path)) for default in candidates))
            yield Problem(
                f"{format_path(paths.any_items(path))} may be replaced by the default of {names}",
                f"it is {show(value)}, and no dry run shows that the webhook converts it",
            )


def with_converted_zeros(client: Client, url: str, dry_run: DryRun, written: DryRun, *, has_status: bool) -> DryRun:
    """Return ``written`` without the zeros that the present webhook is not known to convert, where a default applies.

    Its object is the server's cached copy, which an earlier webhook may have made. The arguments are those of
    `find_forgotten_zeros`, which then checks the zeros that have moved to another field.
    """
    obj = written.before
    for path, _ in _zeros_with_defaults(written.before, written.schema):
        obj = paths.replace(obj, path, ABSENT)
    for path, value in _zeros_with_defaults(dry_run.before, written.schema):
        if _keeps_other_value(client, url, dry_run, path, has_status=has_status):
            obj = paths.replace(obj, path, value)
    return written._replace(before=obj)


def _zeros_with_defaults(obj: JsonObject, schema: Structural) -> Iterator[tuple[FieldPath, Json]]:
    """Yield the path and value of each zero in a field to which a schema gives another default."""
    for path, value in paths.scalars(obj):
        field = _declared(schema, path) if is_empty_or_zero(value) and not isinstance(path[-1], int) else None
        if field and field.has_default and not is_empty_or_zero(field.default):
            yield path, value


def _moved_zeros(dry_run: DryRun, new_schema: Structural) -> Iterator[tuple[FieldPath, Json]]:
    """Yield the path and value of each zero that seems unharmed, in a field that the new version lacks."""
    for path, value in paths.scalars(dry_run.before):
        if path[0] == "metadata" or not is_empty_or_zero(value):
            continue
        schema = _declared(dry_run.schema, path)
        if schema and _declared(new_schema, path) is None and is_empty_or_zero(paths.get(dry_run.after, path)):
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


def _keeps_other_value(client: Client, url: str, dry_run: DryRun, path: FieldPath, *, has_status: bool) -> bool:
    """Return whether a field survives a dry run with a value that is no zero. That is false if none is accepted."""
    schema = _declared(dry_run.schema, path)
    if schema is None:
        return False
    values = [value for value in other_values(paths.get(dry_run.before, path), schema) if not is_empty_or_zero(value)]
    target = f"{url}/status" if has_status and path[0] == "status" else url
    update = partial(_update, client, target, dry_run.before, path)
    create = partial(
        _create_copy, client, url, dry_run.before, path
    )  # Only a new object can change an immutable field.
    return any(_returns_value(send, path, value) for send in (update, create) for value in values)


def _returns_value(send: Callable[[Json], JsonObject], path: FieldPath, value: Json) -> bool:
    """Return whether a dry run with a value is accepted, and its response has no zero at a path."""
    try:
        return not is_empty_or_zero(paths.get(send(value), path))
    except ApiError as error:
        # A webhook that cannot parse the value fails the request with 500.
        if error.code not in (*REJECTED_CONTENT, HTTPStatus.INTERNAL_SERVER_ERROR):
            raise
        return False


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
