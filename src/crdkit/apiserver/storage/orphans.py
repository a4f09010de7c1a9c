"""Keeps the dependents of the objects that a repair removes, which the garbage collector would otherwise delete."""

from collections.abc import Sequence

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at
from crdkit.apiserver.storage.types import Entry


def orphan_dependents(intact: Sequence[Entry], corrupt: Sequence[Entry], *, is_damaged: bool) -> dict[str, bytes]:
    """Return the key of each object that has lost an owner, and its value without the reference to that owner.

    If the database ``is_damaged``, any object that is absent may have been lost. Otherwise the references to other
    absent owners stay, since those were deleted on purpose or belong to an extension API server.
    """
    if not (corrupt or is_damaged):
        return {}
    present = {string_at(json.decode(entry.value), "metadata", "uid") for entry in intact}

    def is_lost(reference: JsonObject) -> bool:
        if reference["uid"] in present:
            return False
        return is_damaged or any(_may_be_owner(entry, reference) for entry in corrupt)

    orphans = {}
    for entry in intact:
        obj = json.decode(entry.value)
        references = items_at(obj, "metadata", "ownerReferences")
        kept = [reference for reference in references if not is_lost(reference)]
        if len(kept) == len(references):
            continue
        if kept:
            obj["metadata"]["ownerReferences"] = kept
        else:
            del obj["metadata"]["ownerReferences"]
        orphans[entry.key] = json.encode(obj)
    return orphans


def _may_be_owner(corrupt: Entry, reference: JsonObject) -> bool:
    """Return whether a reference may name a corrupt object, of which either the key or the value can be wrong."""
    return corrupt.key.endswith(f"/{reference['name']}") or reference["uid"].encode() in corrupt.value
