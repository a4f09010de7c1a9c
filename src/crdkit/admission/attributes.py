"""What admission is told of a request: the operation, the object as it was and as it is to be, who asks, and what is known of the kind."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import field
from typing import Final, NamedTuple, Protocol

from crdkit.auth.user import User
from crdkit.managedfields.typed.schema import Type
from crdkit.meta.records import record
from crdkit.meta.status import GroupResource
from crdkit.meta.types import JsonObject

CREATE: Final = "CREATE"
UPDATE: Final = "UPDATE"
DELETE: Final = "DELETE"


class GroupVersionKind(NamedTuple):
    """A kind in a version of its group."""

    group: str
    version: str
    kind: str

    @property
    def api_version(self) -> str:
        return f"{self.group}/{self.version}" if self.group else self.version

    def json(self) -> JsonObject:
        return {"group": self.group, "version": self.version, "kind": self.kind}


class GroupVersionResource(NamedTuple):
    """A resource in a version of its group."""

    group: str
    version: str
    resource: str

    def json(self) -> JsonObject:
        return {"group": self.group, "version": self.version, "resource": self.resource}


class EquivalentResource(NamedTuple):
    """A version in which a resource is served, and the kind of its objects there."""

    resource: GroupVersionResource
    kind: GroupVersionKind


class Target(Protocol):
    """The resource that a request is about, as far as admission has to know it."""

    requested: EquivalentResource
    """The version that the request names."""
    equivalents: Sequence[EquivalentResource]
    """All versions that the resource is served in, for the subresource asked for."""

    becomes_unstructured: bool
    """Whether a patched object is of another type in the real server's memory, and so always another one, until it is restored."""

    async def to_request_version(self, obj: JsonObject) -> JsonObject:
        """An object that was changed, in whatever version it is, as one of the version that the request names. Raises `ConversionFailed`."""
        ...

    async def convert(self, obj: JsonObject, wanted: GroupVersionKind) -> JsonObject:
        """An object in another version. Raises `ConversionFailed`."""
        ...

    def apply_defaults(self, obj: JsonObject) -> JsonObject:
        """A patched object with its defaults, in whatever version it is. Raises a `Refusal` for what is no such object."""
        ...

    def merge_type(self, kind: GroupVersionKind) -> Type | None:
        """How the parts of an object in that version are merged; None if that is not known."""
        ...


@record(frozen=False)
class Attributes:
    """One request as admission sees it. ``warnings`` and ``annotations`` grow; ``obj`` is replaced by what mutations make of it."""

    target: Target
    operation: str
    name: str
    namespace: str
    subresource: str
    obj: JsonObject | None
    old: JsonObject | None
    options: JsonObject
    dry_run: bool
    user: User
    warnings: list[str] = field(default_factory=list)
    annotations: dict[str, str] = field(default_factory=dict)
    """For audits."""

    @property
    def group_resource(self) -> GroupResource:
        place = self.target.requested.resource
        return GroupResource(place.group, place.resource)

    @property
    def is_namespace_resource(self) -> bool:
        return self.target.requested.resource[::2] == ("", "namespaces")
