"""Proves the failures that a single create or update in one version cannot show.

They involve storage, a second version or server-side apply. Each search builds an example object, takes it through the
steps that the API server would take, and returns a `Proof`, or None if the example shows no failure. A `Sampler` stands
for one version of one CRD, and generates its objects.
"""

from itertools import islice
from typing import Final

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.offload import run_sync
from crdkit.apimachinery.meta.paths import ANY_ITEM, FieldPath, Wildcard, format_path
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy, deep_equal
from crdkit.apiserver.managedfields import kinds
from crdkit.checkers.comparison import removed_fields
from crdkit.checkers.diff.changes import Proof
from crdkit.checkers.samples.hints import Hints
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.samples.sampler import Sampler

_MAX_VALUES: Final = 5
"""How many values `update_through` tries in a field. It only bounds the work: without a proof, a person reviews."""
_MANAGER: Final = "example"
_TIME: Final = "2000-01-01T00:00:00Z"


def read_stored(path: FieldPath, old: Sampler, new: Sampler) -> Proof | None:
    """Prove that a stored object loses the field at ``path``, or a part of that field, when the new CRD reads it.

    The server prunes a stored object with the schema of the version that it is stored in, even if that version is not
    served. ``old`` and ``new`` are that version in the old and the new CRD.
    """
    node = old.root.find(path)
    if node is None:
        return None
    for generate in (old.generator.minimal, old.generator.full):
        example = old.embed(path, generate(node))
        before = paths.get(_pruned(example, old.version), path)
        after = paths.get(_pruned(example, new.version), path)
        if removed_fields(before, after) and old.root.accepts(example):
            outcome = f"pruned from the objects that are still stored as {old.version.name}: {format_path(path)}"
            return Proof(example, outcome)
    return None


def update_through(path: FieldPath, source: Sampler, other: Sampler) -> Proof | None:
    """Prove that a client of the version ``other`` deletes the field at ``path`` from an object of ``source``.

    The client reads the object and writes it back. Both versions belong to a CRD without a conversion webhook.
    """
    node = source.root.find(path)
    assert node is not None
    subresource = "status" if path[0] == "status" and other.version.has_status else ""
    # A default can restore the deleted value, so the first value that is tried does not always show the loss.
    for value in islice(source.generator.variants(node, Hints(set(node.properties))), _MAX_VALUES):
        example = source.embed(path, value)
        if not source.root.accepts(example):
            continue
        read = _pruned(example, other.version)
        updated = other.write(read, read, subresource).object
        if updated is None:
            return None
        before = paths.get(_defaulted(example, source.version), path)
        after = paths.get(_defaulted(updated, source.crd.stored.storage_version), path)
        if before is not ABSENT and not deep_equal(before, after):
            request = "a status update" if subresource else "an update"
            return Proof(example, f"pruned by {request} through {other.version.name}: {format_path(path)}")
    return None


def apply_list(path: FieldPath, old: Sampler, new: Sampler) -> Proof | None:
    """Prove that server-side apply starts to fail for an object that has an item in the list at ``path``.

    This happens when the list becomes a set of objects, since server-side apply supports only sets of scalars.
    """
    if old.root.find(path / ANY_ITEM) is None:
        return None
    example = old.with_field(path / ANY_ITEM)
    if not old.root.accepts(example) or _apply_error(example, old.version):
        return None
    error = _apply_error(_pruned(example, new.version), new.version)
    return Proof(example, f"rejected by server-side apply: {error}") if error else None


def apply_again(path: FieldPath, first: Sampler, second: Sampler) -> Proof | None:
    """Prove that the default at ``path`` makes server-side apply fail for an object that does not set the field.

    The object is applied in the version ``first``, and gets the defaults of the storage version. It is then applied in
    ``second``, which may belong to the new CRD. That second apply must fail for the stored object but succeed as a
    create, which shows that the default is to blame.
    """
    storage = second.crd.stored.storage_version
    if first.root.find(path[:-1]) is None or (second.crd.uses_webhook and not second.version.storage):
        return None
    example = first.with_field(path[:-1])
    # An object's managedFields only name a version if its manager owns a field.
    example["metadata"]["labels"] = {"app": "example"}
    if not first.root.accepts(example) or _apply_error(example, first.version):
        return None
    written = _defaulted(_apply(example, first.version), first.version)
    subresource = "status" if first.version.has_status and "status" in example else ""
    if first.version.has_status and not subresource:
        written.pop("status", None)
    stored = _defaulted(written, storage)
    error = _apply_error(example, second.version, _pruned(stored, second.version))
    if not error or _apply_error(example, second.version):
        return None
    outcome = f"rejected if it is applied again as {second.version.api_version}: {error}"
    return Proof(example, outcome, subresource=subresource)


def defaults_that_set(path: FieldPath, root: Node) -> list[FieldPath]:
    """Return the paths of the defaults that give the field at ``path`` a value.

    For ``spec.tls.mode``, that can be the field's own default, or the default ``{mode: strict}`` of ``spec.tls``.

    Such a default puts the field into objects whose clients never set it, so `apply_again` is tried for each.
    """
    defaults = []
    for depth in range(1, len(path) + 1):
        node = root.find(path[:depth])
        if node and node.schema.has_default and _contains(node, node.schema.default, path[depth:]):
            defaults.append(path[:depth])
    return defaults


def _contains(node: Node, value: Json, path: FieldPath) -> bool:
    """Return whether a value of the schema ``node`` has something at ``path``, in any of its list items or map keys.

    `paths.get` follows only the first match of a wildcard, and would take a declared field for a map key.
    """
    if not path:
        return True
    match path[0], value:
        case Wildcard.ANY_ITEM, list():
            children = value
        case Wildcard.ANY_KEY, dict():
            children = [item for name, item in value.items() if name not in node.properties]
        case str(name), dict() if name in value:
            children = [value[name]]
        case _:
            return False
    child = node.child(path[0])
    return child is not None and any(_contains(child, item, path[1:]) for item in children)


def _defaulted(obj: JsonObject, version: CRDVersion) -> JsonObject:
    """Return a copy of an object in ``version``, with that version's defaults."""
    result = _pruned(obj, version)
    version.compiled.apply_defaults(result)
    return result


def _pruned(obj: JsonObject, version: CRDVersion) -> JsonObject:
    """Return a copy of an object converted to ``version`` without a webhook: with a new apiVersion, and pruned."""
    result: JsonObject = deep_copy(obj) | {"apiVersion": version.api_version}
    version.compiled.prune(result)
    return result


def _apply(config: JsonObject, version: CRDVersion, live: JsonObject | None = None) -> JsonObject:
    """Return the result of server-side apply, with its managedFields and before validation. Raises `StatusError`."""
    manager = kinds.custom(version, kinds.CRDVersions(version))
    config = deep_copy(config) | {"apiVersion": version.api_version}
    return run_sync(manager.apply(live, config, _MANAGER, force=False, now=_TIME))


def _apply_error(config: JsonObject, version: CRDVersion, live: JsonObject | None = None) -> str:
    """Return the message with which server-side apply fails, or "" if it succeeds."""
    try:
        _apply(config, version, live)
    except StatusError as error:
        return str(error)
    return ""
