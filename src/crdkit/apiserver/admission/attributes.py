"""The description of a request that admission plugins receive."""

from collections.abc import Sequence
from dataclasses import field
from typing import Final, NamedTuple, Protocol

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import GroupResource
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.managedfields.typed.schema import Type

CREATE: Final = "CREATE"
UPDATE: Final = "UPDATE"
DELETE: Final = "DELETE"
CONNECT: Final = "CONNECT"


class GroupVersionKind(NamedTuple):
    """Identifies a kind in one API version."""

    group: str
    version: str
    kind: str

    @property
    def api_version(self) -> str:
        """The ``apiVersion`` of objects of this kind."""
        return f"{self.group}/{self.version}" if self.group else self.version


class GroupVersionResource(NamedTuple):
    """Identifies a resource in one API version."""

    group: str
    version: str
    resource: str


class EquivalentResource(NamedTuple):
    """One version under which a resource is served, and the kind of its objects in that version."""

    resource: GroupVersionResource
    kind: GroupVersionKind


class AdmittedResource(Protocol):
    """The resource or subresource being written, with the operations that admission needs on its objects."""

    @property
    def requested(self) -> EquivalentResource:
        """The resource and kind in the API version that the request URL names."""

    @property
    def equivalents(self) -> Sequence[EquivalentResource]:
        """Every API version that serves this resource, any of which can match under ``matchPolicy: Equivalent``."""

    becomes_unstructured: bool
    """Whether the first webhook patch triggers reinvocation even if it changes nothing.

    This happens where kube-apiserver decodes the patched object into a different Go type.
    """

    async def to_request_version(self, obj: JsonObject) -> JsonObject:
        """Convert a mutated object back to the API version that the client used. Raises `ConversionFailed`."""
        ...

    async def convert(self, obj: JsonObject, kind: GroupVersionKind, /) -> JsonObject:
        """Convert an object to another version. Raises `ConversionFailed`."""
        ...

    def apply_defaults(self, obj: JsonObject, *, converted: bool = False) -> JsonObject:
        """Decode and default an object that a mutating webhook or policy has patched.

        The object may be in any API version of the resource. Set ``converted`` for the result of an apply
        configuration, in which ``3.0`` is an integer. Raises `StatusError` if the object cannot be decoded.
        """
        ...

    def merge_type(self, kind: GroupVersionKind) -> Type | None:
        """Return the schema that says how server-side apply merges objects of ``kind``, or None if there is none."""
        ...


@record(frozen=False)
class Attributes:
    """A write request as admission webhooks and policies see it: who is doing what to which object.

    ``obj`` is None for a delete, and ``old`` for a create. Admission reports its results by replacing ``obj`` and
    adding to ``warnings`` and ``annotations``.
    """

    target: AdmittedResource
    operation: str
    name: str
    namespace: str
    subresource: str
    obj: JsonObject | None
    old: JsonObject | None
    options: JsonObject | None
    dry_run: bool
    user: User
    warnings: list[str] = field(default_factory=list)
    annotations: dict[str, str] = field(default_factory=dict)
    """Annotations for the audit log."""

    @property
    def group_resource(self) -> GroupResource:
        """The requested resource, for error messages."""
        requested = self.target.requested.resource
        return GroupResource(requested.group, requested.resource)

    @property
    def is_namespace_resource(self) -> bool:
        """Whether the object being written is a Namespace."""
        return self.target.requested.resource[::2] == ("", "namespaces")

    def admission_request(self, matched: EquivalentResource) -> JsonObject:
        """Build the ``request`` field of an AdmissionReview, except for ``uid``, ``object`` and ``oldObject``.

        ``matched`` is the API version that the webhook's or policy's rules matched, which may not be the client's.
        """
        request = {
            "kind": matched.kind._asdict(),
            "resource": matched.resource._asdict(),
            "subResource": self.subresource,
            "requestKind": self.target.requested.kind._asdict(),
            "requestResource": self.target.requested.resource._asdict(),
            "requestSubResource": self.subresource,
            "name": self.name,
            "namespace": self.namespace,
            "operation": self.operation,
            "userInfo": {key: value for key, value in self.user.to_user_info().items() if value},
            "dryRun": self.dry_run,
            "options": self.options,
        }
        return {key: value for key, value in request.items() if value != ""}
