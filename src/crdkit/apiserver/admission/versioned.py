"""Convert a request's objects to the API version that a webhook or policy matched."""

from typing import NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.admission.attributes import AdmittedResource, Attributes, GroupVersionKind


class Objects(NamedTuple):
    """The new and the old object of a write request, both in the same API version."""

    new: JsonObject | None
    old: JsonObject | None


class VersionedObjects:
    """Converts a request's new and old object to the API versions that webhooks or policies need, with caching."""

    def __init__(self, attributes: Attributes) -> None:
        self.attributes = attributes
        self._by_kind: dict[GroupVersionKind, Objects] = {}

    async def get(self, kind: GroupVersionKind) -> Objects:
        """Return the request's new and old object in the API version of ``kind``. Raises `ConversionFailed`."""
        if kind not in self._by_kind:
            old = await _convert(self.attributes.target, self.attributes.old, kind)
            self._by_kind[kind] = Objects(await _convert(self.attributes.target, self.attributes.obj, kind), old)
        return self._by_kind[kind]


class WorkingCopy:
    """Holds a request's new and old object while mutating webhooks take turns patching the new one.

    Both objects stay in the API version of the last webhook called, to avoid needless conversions. Call `write_back`
    at the end to replace the request's object with the patched one.
    """

    def __init__(self, attributes: Attributes) -> None:
        self.attributes = attributes
        self.objects = Objects(attributes.obj, attributes.old)
        self.dirty = False
        self._kind = attributes.target.requested.kind

    async def convert_to(self, kind: GroupVersionKind) -> None:
        """Convert the request's new and old object to the API version that the next webhook needs.

        Earlier webhooks' patches are kept, by first saving them to the request. Raises `ConversionFailed`.
        """
        if kind != self._kind:
            old = await _convert(self.attributes.target, self.attributes.old, kind)
            await self.write_back()
            self.objects = Objects(await _convert(self.attributes.target, self.attributes.obj, kind), old)
            self._kind = kind

    def replace(self, obj: JsonObject) -> None:
        """Make ``obj``, the result of a webhook's patch, the object that the next webhook receives."""
        self.objects, self.dirty = Objects(obj, self.objects.old), True

    async def write_back(self) -> None:
        """Save the webhooks' patches by replacing the request's object with the patched copy, if there is one.

        The copy is converted back to the API version that the client used. Raises `ConversionFailed`.
        """
        if self.dirty and self.objects.new is not None:
            self.attributes.obj = await self.attributes.target.to_request_version(self.objects.new)
            self.dirty = False


async def _convert(target: AdmittedResource, obj: JsonObject | None, kind: GroupVersionKind) -> JsonObject | None:
    if obj is None or obj.get("apiVersion") == kind.api_version:
        return obj
    return await target.convert(obj, kind)
