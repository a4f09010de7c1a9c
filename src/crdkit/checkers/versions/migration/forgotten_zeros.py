"""Finds a ``false``, ``0`` or ``""`` that a webhook does not convert, and that a new default may therefore replace.

Suppose that ``enabled`` has become ``active``, with the default true, and the webhook has forgotten the field. A dry
run then returns ``enabled`` as absent or false, as with a correct webhook in Go, although true would be stored. The two
differ only for another value, which the correct webhook keeps. `lost_values` covers a field that has kept its path.
"""

from collections.abc import Iterator
from http import HTTPStatus

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import FieldPath, format_path
from crdkit.apimachinery.meta.types import ABSENT, Json
from crdkit.apiserver.registry.encoding.patch_types import JSON_PATCH
from crdkit.checkers.comparison import is_empty_or_zero, show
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
    for path, value, schema in _moved_zeros(dry_run, written.schema):
        # A webhook may move a field within the spec or the status, but hardly from one to the other.
        candidates = [default for default in defaults if (default.path[0] == "status") == (path[0] == "status")]
        target = _target(url, path, has_status=has_status)
        if candidates and not _keeps_other_value(client, target, dry_run, path, schema):
            names = " or ".join(dict.fromkeys(format_path(paths.any_items(default.path)) for default in candidates))
            yield Problem(
                f"{format_path(paths.any_items(path))} may be replaced by the default of {names}",
                f"it is {show(value)}, and no dry run shows that the webhook converts it",
            )


def with_converted_zeros(client: Client, url: str, dry_run: DryRun, written: DryRun, *, has_status: bool) -> DryRun:
    """Return ``written`` with just those zeros that the present webhook converts, in the fields that have a default.

    Its object is the server's cached copy, which an earlier webhook may have made. The arguments are those of
    `find_forgotten_zeros`.
    """
    obj = written.before
    for path, value in paths.scalars(dry_run.before):
        old, new = _declared(dry_run.schema, path), _declared(written.schema, path)
        if not (old and new and new.has_default and not is_empty_or_zero(new.default) and is_empty_or_zero(value)):
            continue
        is_kept = _keeps_other_value(client, _target(url, path, has_status=has_status), dry_run, path, old)
        if is_kept is not None:
            obj = paths.replace(obj, path, value if is_kept else ABSENT)
    return written._replace(before=obj)


def _target(url: str, path: FieldPath, *, has_status: bool) -> str:
    """Return the URL path through which a field of the object at ``url`` is written."""
    return f"{url}/status" if has_status and path[0] == "status" else url


def _moved_zeros(dry_run: DryRun, new_schema: Structural) -> Iterator[tuple[FieldPath, Json, Structural]]:
    """Yield the path, value and schema of each zero that seems unharmed, in a field that the new version lacks."""
    for path, value in paths.scalars(dry_run.before):
        if path[0] == "metadata" or not is_empty_or_zero(value):
            continue
        schema = _declared(dry_run.schema, path)
        if schema and _declared(new_schema, path) is None and is_empty_or_zero(paths.get(dry_run.after, path)):
            yield path, value, schema


def _declared(root: Structural, path: FieldPath) -> Structural | None:
    """Return the schema of the value at a path, or None if it is not declared."""
    schema = root
    for step in path:
        inner = schema.items if isinstance(step, int) else schema.properties.get(str(step), schema.values)
        if inner is None:
            return None
        schema = inner
    return schema


def _keeps_other_value(client: Client, url: str, dry_run: DryRun, path: FieldPath, schema: Structural) -> bool | None:
    """Return whether a field survives a dry run with a value that is no zero, or None if no such value is accepted."""
    is_kept = None
    version = dry_run.before["metadata"]["resourceVersion"]
    unchanged = {"op": "replace", "path": "/metadata/resourceVersion", "value": version}
    url += f"?dryRun=All&fieldManager={FIELD_MANAGER}"
    for value in other_values(paths.get(dry_run.before, path), schema):
        if is_empty_or_zero(value):
            continue
        patch = [unchanged, {"op": "replace", "path": paths.json_pointer(path), "value": value}]
        try:
            after = client.call("PATCH", url, patch, content_type=JSON_PATCH)
        except ApiError as error:
            # A webhook that cannot parse the value fails the request with 500.
            if error.code not in (*REJECTED_CONTENT, HTTPStatus.INTERNAL_SERVER_ERROR):
                raise
        else:
            if is_kept := not is_empty_or_zero(paths.get(after, path)):
                break
    return is_kept
