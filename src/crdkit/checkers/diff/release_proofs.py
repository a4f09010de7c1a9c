"""Proves the failures that a create or update of one version cannot show.

They involve storage, a second version or server-side apply. Each function returns None if it finds no example.
"""

from __future__ import annotations

from typing import Final

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apiextensions.schema.structural import ABSENT
from crdkit.apimachinery.meta.offload import run_sync
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apiserver.conversion.losses import find_losses
from crdkit.apiserver.managedfields import kinds
from crdkit.checkers.diff.changes import Proof
from crdkit.checkers.samples.nodes import Element, SchemaPath, format_path, value_at
from crdkit.checkers.samples.sampler import Sampler

_MANAGER: Final = "example"
_TIME: Final = "2000-01-01T00:00:00Z"


def read_stored(path: SchemaPath, old: Sampler, new: Sampler) -> Proof | None:
    """Prove that an object which is stored in a version loses the field at ``path``, or a part of it, when it is read.

    The server prunes a stored object with the schema of the version that it is stored in, even if that is unserved.
    """
    node = old.root.find(path)
    if node is None:
        return None
    for generate in (old.generator.minimal, old.generator.full):
        example = old.embed(path, generate(node))
        before, after = (value_at(_pruned(example, side.version), path) for side in (old, new))
        is_lost = before is not ABSENT and (after is ABSENT or any(loss.removed for loss in find_losses(before, after)))
        if is_lost and old.root.accepts(example):
            outcome = f"pruned from the objects that are still stored as {old.version.name}: {format_path(path)}"
            return Proof(example, outcome)
    return None


def update_through(path: SchemaPath, source: Sampler, other: Sampler) -> Proof | None:
    """Prove that a client of the version ``other`` deletes the field at ``path`` from an object of ``source``.

    The client reads the object and writes it back. Both versions belong to a CRD without a conversion webhook.
    """
    example = source.with_field(path)
    if not source.root.accepts(example):
        return None
    read = _pruned(example, other.version)
    subresource = "status" if path[0] == "status" and other.version.has_status else ""
    updated = other.write(read, read, subresource).object
    if updated is None or value_at(updated, path) is not ABSENT:
        return None
    request = "a status update" if subresource else "an update"
    return Proof(example, f"pruned by {request} through {other.version.name}: {format_path(path)}")


def apply_list(path: SchemaPath, old: Sampler, new: Sampler) -> Proof | None:
    """Prove that server-side apply starts to fail for an object that has an item in the list at ``path``."""
    if old.root.find((*path, Element.ITEM)) is None:
        return None
    example = old.with_field((*path, Element.ITEM))
    if not old.root.accepts(example) or _apply_error(example, old.version):
        return None
    error = _apply_error(example, new.version)
    return Proof(example, f"rejected by server-side apply: {error}") if error else None


def apply_in_other_version(path: SchemaPath, first: Sampler, second: Sampler) -> Proof | None:
    """Prove that an object which was applied in the version ``first`` cannot be applied in ``second``.

    Both versions belong to a CRD without a conversion webhook, whose storage version has a default at ``path``.
    """
    if first.root.find(path[:-1]) is None:
        return None
    example = first.with_field(path[:-1])
    if not first.root.accepts(example) or _apply_error(example, first.version):
        return None
    storage = first.crd.stored.storage_version
    stored = _pruned(_apply(example, first.version), storage)
    storage.compiled.apply_defaults(stored)
    moved = example | {"apiVersion": second.version.api_version}
    error = _apply_error(moved, second.version, _pruned(stored, second.version))
    if not error or _apply_error(moved, second.version):
        return None
    return Proof(example, f"rejected if it is applied again as {second.version.api_version}: {error}")


def _pruned(obj: JsonObject, version: CRDVersion) -> JsonObject:
    """Return a copy of an object in ``version``, as the conversion strategy None gives it."""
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
