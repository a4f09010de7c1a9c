"""Keeps the pod templates of StatefulSets and DaemonSets in ControllerRevisions, for updates and rollbacks."""

from collections.abc import Collection, Sequence
from itertools import count
from typing import ClassVar, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import annotations_of, labels_of
from crdkit.simulation.controllers.pod_groups import PodOwner
from crdkit.simulation.objects import REVISION, child_metadata, digest, name_of, namespace_of, selects, with_labels


def template_of(revision: JsonObject) -> JsonObject:
    """Return the pod template in a ControllerRevision, or an empty dict if it has none."""
    match revision.get("data"):
        case {"spec": {"template": {"metadata": dict(), "spec": dict()} as template}}:
            return {name: value for name, value in template.items() if name != "$patch"}
    return {}


def _patch(template: JsonObject) -> Json:
    """Return the data of a ControllerRevision. Its keys are sorted, since clients compare it with their own bytes."""
    patch = {"spec": {"template": {"$patch": "replace", **template}}}
    data: Json = json.decode(json.encode(patch, sort=True))
    return data


def expired(owner: JsonObject, revisions: Sequence[JsonObject], in_use: Collection[str]) -> list[JsonObject]:
    """Return the ControllerRevisions beyond revisionHistoryLimit. Those whose names are ``in_use`` do not count."""
    unused = sorted(
        (revision for revision in revisions if name_of(revision) not in in_use),
        key=lambda revision: revision["revision"],
    )
    return unused[: max(len(unused) - owner["spec"]["revisionHistoryLimit"], 0)]


class RevisionController(PodOwner):
    """The base class of controllers that keep a history of templates. ``hash_label`` labels each with its hash."""

    hash_label: ClassVar[str]

    @override
    def setup(self) -> None:
        super().setup()
        self.watch_children(REVISION)

    async def latest_revision(self, owner: JsonObject) -> JsonObject:
        """Return the ControllerRevision of an object's current template, after making it the newest or creating it."""
        template = owner["spec"]["template"]
        revisions = await self.claim(owner, REVISION, lambda revision: selects(owner["spec"]["selector"], revision))
        highest = max((revision["revision"] for revision in revisions), default=0)
        for collisions in count():
            suffix = digest([template, collisions])
            name = f"{name_of(owner)[:242]}-{suffix}"
            equal = [
                revision for revision in revisions if name_of(revision) == name or template_of(revision) == template
            ]
            if equal or self.informers[REVISION].get(namespace_of(owner), name) is None:
                break
        if latest := max(equal, key=lambda revision: revision["revision"], default=None):
            is_newest = latest["revision"] == highest
            return latest if is_newest else await self.update(REVISION, latest | {"revision": highest + 1})
        labels = labels_of(with_labels(template, {self.hash_label: suffix}))
        metadata = child_metadata(owner, template, name=name, labels=labels, annotations=annotations_of(owner))
        return await self.create(REVISION, {"metadata": metadata, "data": _patch(template), "revision": highest + 1})

    async def truncate_history(self, owner: JsonObject, in_use: Collection[str]) -> None:
        """Delete an object's oldest ControllerRevisions, except those whose names are ``in_use``."""
        for revision in expired(owner, self.informers[REVISION].controlled_by(owner), in_use):
            await self.delete(REVISION, revision)
