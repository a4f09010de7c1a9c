"""Filtering of stored objects by label, field and shard selectors."""

from collections.abc import Sequence

from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apiserver.registry.handlers.list_options import ListOptions
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.storage.types import Entry


class Selection:
    """Matches stored objects against a request's selectors. It is falsy if there are no selectors."""

    def __init__(self, resource: Resource, options: ListOptions) -> None:
        self._resource = resource
        self._labels = options.labels.requirements
        self._fields = options.fields
        self._shard = options.shard
        self._field_names = {term.field for term in options.fields.terms}
        self._fields_in_key = self._field_names <= {"metadata.namespace", "metadata.name"}

    def __bool__(self) -> bool:
        return bool(self._labels or self._field_names or self._shard)

    async def filter(self, entries: Sequence[Entry]) -> list[Entry]:
        """Return the stored objects that match the selectors. Raises `StatusError` if version conversion fails."""
        if self._labels or self._shard or not self._fields_in_key:
            await self._resource.prefetch(entries)
        return [entry async for entry in time_sliced(entries) if await self.matches(entry)]

    async def matches(self, entry: Entry) -> bool:
        """Return whether a stored object matches all selectors."""
        if self._shard:
            summary = await self._resource.read_summary(entry, only_metadata=True)
            if not self._shard.matches(summary["metadata"]):
                return False
        if self._labels:
            if self._resource.may_be_unreadable(entry):  # A conversion webhook may change the labels.
                labels = (await self._resource.read(entry))["metadata"].get("labels") or {}
            else:
                labels = self._resource.labels.get(entry)
            for requirement in self._labels:
                if not requirement.matches(labels):
                    return False
        if not self._field_names:
            return True
        if self._fields_in_key:
            namespace, name = self._resource.info.split_key(entry.key)
            values = {"metadata.namespace": namespace, "metadata.name": name}
        else:
            obj = await self._resource.read(entry)
            values = {field: self._resource.field_value(obj, field) for field in self._field_names}
        return self._fields.matches(values.__getitem__)
