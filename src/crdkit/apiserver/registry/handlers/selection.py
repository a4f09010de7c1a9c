"""Filtering of stored objects by label, field and shard selectors."""

from collections.abc import Awaitable, Callable, Sequence
from itertools import compress
from typing import cast

from crdkit.apimachinery.meta.selectors.label_selectors import Requirement
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apiserver.registry.encoding.selectable import ValueCache, Values
from crdkit.apiserver.registry.handlers.list_options import ListOptions
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.storage.types import Entry

type _Reader = Callable[[Entry], Awaitable[Values]]


class Selection:
    """Matches stored objects against a request's selectors. It is falsy if there are no selectors."""

    def __init__(self, resource: Resource, options: ListOptions) -> None:
        self._resource = resource
        self._shard = options.shard
        self._name = options.fields.exact("metadata.name")
        in_key = {"metadata.namespace", "metadata.name"}
        self._key_fields = [term.requirement for term in options.fields.terms if term.field in in_key]
        fields = [term.requirement for term in options.fields.terms if term.field not in in_key]
        sources = (
            (options.labels.requirements, resource.labels, resource.read_labels),
            (fields, resource.fields, resource.read_fields),
        )
        self._sources: list[tuple[Sequence[Requirement], ValueCache, _Reader]] = [
            (requirements, cache, read) for requirements, cache, read in sources if requirements
        ]
        """The requirements on labels and those on other fields, each with the means of getting the values."""

    def __bool__(self) -> bool:
        return bool(self._sources or self._key_fields or self._shard)

    async def filter(self, entries: list[Entry]) -> list[Entry]:
        """Return the stored objects that match the selectors. Raises `StatusError` if version conversion fails."""
        if self._sources or self._shard:
            await self._resource.prefetch(entries)
        if self._shard:
            entries = [entry async for entry in time_sliced(entries) if await self._is_in_shard(entry)]
        for requirements, cache, read in self._sources:
            values = cache.get_latest(entries)
            if None in values:
                async for index in time_sliced([index for index, each in enumerate(values) if each is None]):
                    values[index] = await read(entries[index])
            entries = await _matching(entries, cast("list[Values]", values), requirements)
        if self._name:  # This leaves few keys to split.
            entries = [entry for entry in entries if entry.key.endswith(self._name)]
        if self._key_fields:
            entries = await _matching(entries, list(map(self._values_in_key, entries)), self._key_fields)
        return entries

    async def matches(self, entry: Entry) -> bool:
        """Return whether a stored object matches all selectors."""
        if self._shard and not await self._is_in_shard(entry):
            return False
        for requirements, _, read in self._sources:
            if not _all_match(requirements, await read(entry)):
                return False
        return not self._key_fields or _all_match(self._key_fields, self._values_in_key(entry))

    async def _is_in_shard(self, entry: Entry) -> bool:
        summary = await self._resource.read_summary(entry, only_metadata=True)
        return self._shard is not None and self._shard.matches(summary["metadata"])

    def _values_in_key(self, entry: Entry) -> Values:
        namespace, name = self._resource.info.split_key(entry.key)
        return {"metadata.namespace": namespace, "metadata.name": name}


def _all_match(requirements: Sequence[Requirement], values: Values) -> bool:
    for requirement in requirements:  # noqa: SIM110 (twice as fast, for each event of each watch)
        if not requirement.matches(values):
            return False
    return True


async def _matching(entries: list[Entry], values: list[Values], requirements: Sequence[Requirement]) -> list[Entry]:
    """Return the entries whose ``values`` satisfy all requirements. Each distinct value is tested only once."""
    async for requirement in time_sliced(requirements):
        key = requirement.key
        column = [object_values.get(key) for object_values in values]
        accepted = {value for value in set(column) if requirement.matches({} if value is None else {key: value})}
        is_kept = [value in accepted for value in column]
        entries, values = list(compress(entries, is_kept)), list(compress(values, is_kept))
    return entries
