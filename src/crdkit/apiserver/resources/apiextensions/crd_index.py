"""Keeps an up-to-date index of the stored CRDs, and creates the REST resource for each of their served versions."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple

from crdkit.apiextensions.crd.ca_bundle import has_usable_ca_bundle
from crdkit.apimachinery.meta.status import internal_error
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION
from crdkit.apiserver.conversion.converter import Converter
from crdkit.apiserver.conversion.factory import ConverterFactory
from crdkit.apiserver.conversion.metrics import ConversionMetrics
from crdkit.apiserver.resources.apiextensions.crd_resource import CRDResource
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import Entry, Event, EventKind

if TYPE_CHECKING:
    from crdkit.apiextensions.crd.model import CRD, CRDVersion
    from crdkit.apiserver.resources.custom.resource import CustomResource
    from crdkit.apiserver.resources.custom.write_conversions import WriteConversions

PREFIX: Final = CUSTOM_RESOURCE_DEFINITION.prefix
WATCH_GRACE_SECONDS: Final = 1.0
"""How long watches continue after their CRD changes. Clients treat a watch that ends immediately as an error."""


class _ServingState(NamedTuple):
    """A CRD's version converter, and the `CustomResource` that handles requests for each version used so far.

    Replacing these ends their watches, so they are reused until the CRD's spec, names or UID change.
    """

    crd: CRD
    converter: Converter
    resources: dict[str, CustomResource]
    served_since: int

    def matches(self, crd: CRD) -> bool:
        return self.crd.uid == crd.uid and self.crd.names == crd.names and deep_equal(self.crd.spec, crd.spec)


class CRDIndex:
    """An index of the stored CRDs by name, which follows changes in storage.

    ``generation`` increases whenever a CRD changes, so callers can tell when data derived from the CRDs is stale.
    """

    def __init__(self, cache: Cache, crd_resource: CRDResource, converters: ConverterFactory) -> None:
        self._cache = cache
        self._crd_resource = crd_resource
        self._converters = converters
        self._by_name: dict[str, CRD] = {}
        self._serving: dict[str, _ServingState] = {}
        self._write_conversions: dict[str, WriteConversions] = {}
        self._closing: dict[CustomResource, asyncio.TimerHandle] = {}
        self._unsubscribe: Callable[[], None] | None = None
        self.generation = 0

    def start(self) -> None:
        """Index the stored CRDs and subscribe to changes."""
        self._unsubscribe = self._cache.subscribe(PREFIX, self._on_event)
        for entry in self._cache.list(PREFIX).entries:
            self._put(entry)

    def stop(self) -> None:
        """Stop following changes to CRDs, and end all watches on custom resources."""
        if self._unsubscribe is not None:
            self._unsubscribe()
        for conversions in self._write_conversions.values():
            conversions.stop()
        for resource in (*self._closing, *self.active_resources()):
            self._close(resource)

    async def finish_conversions(self, seconds: float) -> None:
        """Wait for the webhook calls that follow the writes so far, but at most for some time."""
        await asyncio.gather(*(conversions.finish(seconds) for conversions in self._write_conversions.values()))

    def all(self) -> list[CRD]:
        """Return every CRD, served or not."""
        return list(self._by_name.values())

    def get(self, name: str) -> CRD | None:
        """Return the CRD with a name such as ``widgets.example.com``, or None."""
        return self._by_name.get(name)

    def served(self) -> list[CRD]:
        """Return the CRDs whose custom resources are served, sorted by name."""
        return sorted((crd for crd in self._by_name.values() if crd.served), key=lambda crd: crd.name)

    def resource(self, group: str, version: str, plural: str) -> CustomResource | None:
        """Return the REST resource for a custom resource's group, version and plural, or None if no CRD serves it.

        Raises `StatusError` (500) if the CRD lacks an accepted name or its conversion webhook's CA bundle is
        invalid.
        """
        crd = self._by_name.get(f"{plural}.{group}")
        if crd is None or not crd.served:
            return None
        state = self._serving[crd.name]
        if version not in state.resources:
            crd_version = state.crd.version(version)
            if crd_version is None or not crd_version.served:
                return None
            self._create_resource(state, crd_version)
        if not (crd.fully_named and (crd.established or has_usable_ca_bundle(crd.conversion, crd.kube))):
            raise internal_error("error resolving resource")
        return state.resources[version]

    def _create_resource(self, state: _ServingState, version: CRDVersion) -> None:
        from crdkit.apiserver.resources.custom.resource import CustomResource  # noqa: PLC0415 (start-up time)

        resource = state.resources[version.name] = CustomResource(
            version, self.get, state.converter, state.served_since
        )
        if resource.uses_webhook and state.crd.name not in self._write_conversions:
            from crdkit.apiserver.resources.custom.write_conversions import WriteConversions  # noqa: PLC0415 (as above)

            resources = partial(self._all_resources, state)
            self._write_conversions[state.crd.name] = WriteConversions(self._cache, resource.info.prefix, resources)

    def _all_resources(self, state: _ServingState) -> list[CustomResource]:
        for version in state.crd.served_versions:
            if version.name not in state.resources:
                self._create_resource(state, version)
        return list(state.resources.values())

    def active_resources(self) -> list[CustomResource]:
        """Return the `CustomResource` request handlers created so far. A CRD version gets one when it is first used."""
        return [resource for state in self._serving.values() for resource in state.resources.values()]

    def converter(self, crd: CRD) -> Converter:
        """Create a converter between the versions of a CRD."""
        return self._converters.converter(crd.name, crd.conversion, crd.kube)

    @property
    def conversions(self) -> ConversionMetrics:
        """The metrics of conversion webhook calls."""
        return self._converters.metrics

    def _on_event(self, event: Event) -> None:
        name = event.key.removeprefix(PREFIX)
        if event.kind is not EventKind.DELETE:
            self._put(Entry(event.key, event.value, event.revision))
        elif self._by_name.pop(name, None) is not None:
            self._retire(self._serving.pop(name))
            self._crd_resource.forget(event.key)
            self.generation += 1

    def _put(self, entry: Entry) -> None:
        from crdkit.apiextensions.crd.model import CRD  # noqa: PLC0415 (start-up time)

        crd = CRD(self._crd_resource.decode_shared(entry), entry.revision, self._crd_resource.info.kube)
        previous = self._serving.get(crd.name)
        if previous is None or not previous.matches(crd):
            served_since = max(entry.revision, self._cache.revision)
            self._serving[crd.name] = _ServingState(crd, self.converter(crd), {}, served_since)
            if previous is not None:
                crd.reuse_compiled(previous.crd)
                self._retire(previous)
        self._by_name[crd.name] = crd
        self.generation += 1

    def _retire(self, state: _ServingState) -> None:
        """Take the request handlers of a changed or deleted CRD out of service.

        They stop accepting writes at once, and their watches end after `WATCH_GRACE_SECONDS`.
        """
        if conversions := self._write_conversions.pop(state.crd.name, None):
            conversions.stop()
        for resource in state.resources.values():
            resource.retired = True
            if resource.watches:
                loop = asyncio.get_running_loop()
                self._closing[resource] = loop.call_later(WATCH_GRACE_SECONDS, self._close, resource)
            else:
                resource.close()

    def _close(self, resource: CustomResource) -> None:
        if (timer := self._closing.pop(resource, None)) is not None:
            timer.cancel()
        resource.close()
