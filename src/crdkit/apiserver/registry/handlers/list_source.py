"""Decides whether kube-apiserver would read a list of custom resources from its watch cache or from etcd.

The difference shows when conversions fail, because every object that is read from etcd is converted again.
"""

from typing import Final, NamedTuple

from crdkit.apimachinery.meta.features import Feature
from crdkit.apiserver.registry.handlers import resource_version
from crdkit.apiserver.registry.handlers.list_options import ListOptions
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import Revision


class ListSource(NamedTuple):
    """Where a list is read. ``stale_revision`` replaces the latest revision if the watch cache is behind."""

    is_etcd: bool = False
    stale_revision: Revision | None = None


_WATCH_CACHE: Final = ListSource()
_ETCD: Final = ListSource(is_etcd=True)


async def choose_source(
    cache: Cache, resource: Resource, options: ListOptions, requested: Revision, *, is_paged: bool
) -> ListSource:
    """Return the source of a list. Raises `StatusError` if it needs a watch cache that cannot serve it.

    ``requested`` is the revision in the resourceVersion or the continue token, or 0 if there is none.
    """
    health = resource.cache_health
    if health is None:
        return _WATCH_CACHE
    is_pinned = options.is_exact or bool(options.continue_token)
    if is_pinned and resource.uses_webhook and not resource.info.kube.has(Feature.LIST_FROM_SNAPSHOTS):
        return _ETCD
    await health.update(cache)
    if health.is_unavailable:
        if is_paged and not (options.labels or options.fields):
            return _ETCD
        raise health.unavailable_error()
    await resource_version.wait_for_conversions(cache, health, requested)
    if is_pinned and requested:
        return _WATCH_CACHE
    if not options.resource_version:
        return _WATCH_CACHE if health.stalled_at is None else _ETCD
    reached = health.reached_revision(cache)
    return ListSource(stale_revision=reached) if requested <= reached < cache.revision else _WATCH_CACHE
