"""The list verb: selectors, pagination and resourceVersion semantics.

See https://kubernetes.io/docs/reference/using-api/api-concepts/#semantics-for-get-and-list.
"""

import asyncio
import dataclasses
from collections.abc import Sequence
from typing import Final

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.offload import run_in_thread_if
from crdkit.apimachinery.meta.status import StatusError, bad_request, unknown
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.registry import unreadable
from crdkit.apiserver.registry.chunked_body import ListBody
from crdkit.apiserver.registry.handlers import continue_token, resource_version
from crdkit.apiserver.registry.handlers.list_options import EXACT, ListOptions, has_long_selector, list_options
from crdkit.apiserver.registry.handlers.list_source import choose_source
from crdkit.apiserver.registry.handlers.resource_version import InvalidResourceVersion
from crdkit.apiserver.registry.handlers.selection import Selection
from crdkit.apiserver.registry.request import Request, Response
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.registry.responses import list_cache, response_formats
from crdkit.apiserver.registry.responses.response_formats import ListMeta
from crdkit.apiserver.registry.store import Store
from crdkit.apiserver.storage.types import Compacted, Entry, FutureRevision, Page, Revision

_LIST_EXPIRED: Final = "The resourceVersion for the provided list is too old."
_PAGE_EXPIRED: Final = (
    "The provided continue parameter is too old to display a consistent list result. You can start a new list without"
    " the continue parameter, or use the continue token in this response to retrieve the remainder of the results."
    " Continuing with the provided token results in an inconsistent list - objects that were created, modified, or"
    " deleted between the time the first chunk was returned and now may show up in the list."
)
_SCAN_SIZE: Final = 1_000
"""Minimum number of entries to scan at a time when filling a page through a selector."""


async def list_(store: Store, resource: Resource, request: Request) -> Response:
    """Return one page of the objects that match the request's selectors."""
    options = await parse_options(store, resource, request)
    snapshot = await _open_snapshot(store, resource, request, options)
    if not (request.response_format.kind or options.labels or options.fields or options.shard or snapshot.is_from_etcd):
        return Response(200, await _render_unfiltered(store, resource, snapshot, options))
    entries, meta = await _select_page(resource, snapshot, options)
    return Response(200, await response_formats.render_list(resource.main, request, entries, meta))


async def _render_unfiltered(store: Store, resource: Resource, snapshot: _Snapshot, options: ListOptions) -> ListBody:
    """Return the response body for one page of a list that has no selector.

    If the page is read at the latest revision, JSON cached by earlier lists is reused.
    """
    limit = _limit(options)
    if snapshot.is_current:
        slices, remaining = store.cache.slices(snapshot.prefix, after=snapshot.after, limit=limit)
        meta = (
            _continue_meta(snapshot, slices[-1].entries[-1].key, remaining)
            if remaining
            else ListMeta(snapshot.revision)
        )
        return response_formats.wrap_items(resource, meta, await store.lists.batches(resource, slices))
    page = await snapshot.page(limit)
    meta = _continue_meta(snapshot, page.entries[-1].key, page.remaining) if page.more else ListMeta(snapshot.revision)
    return response_formats.wrap_items(resource, meta, await list_cache.batches(resource, page.entries))


async def _open_snapshot(store: Store, resource: Resource, request: Request, options: ListOptions) -> _Snapshot:
    """Choose the objects and the revision that a list reads. Raises `StatusError`."""
    snapshot = await _Snapshot.resolve(store, key_prefix(resource, request, options), options)
    is_paged = options.limit > 0 or request.verb == "deletecollection"
    source = await choose_source(store.cache, resource, options, snapshot.requested, is_paged=is_paged)
    snapshot.is_from_etcd = source.is_etcd or not store.cluster.options["watch_cache"]
    if source.stale_revision is not None:
        snapshot.revision = source.stale_revision
    return snapshot


async def _refresh(resource: Resource, options: ListOptions, entries: Sequence[Entry]) -> None:
    """Convert the objects that kube-apiserver reads for a list, whether or not they match its selectors."""
    if name := options.fields.exact("metadata.name"):
        entries = [entry for entry in entries if resource.info.split_key(entry.key)[1] == name]
    if errors := await resource.find_unreadable(entries, refresh=True):
        raise unreadable.list_error(resource.info, errors)


def _limit(options: ListOptions) -> int:
    """Return the page size, or 0 for no limit. The watch cache ignores the limit for resourceVersion 0."""
    return options.limit if options.limit > 0 and options.resource_version != "0" else 0


async def parse_options(store: Store, resource: Resource, request: Request) -> ListOptions:
    """Parse a request's ListOptions and check that the resource supports its field selector. Raises `StatusError`."""
    options = await run_in_thread_if(has_long_selector(request.query), list_options, request, store.kube)
    for term in options.fields.terms:
        resource.check_selectable(term.field)
    return options


def with_exact_match(options: ListOptions) -> ListOptions:
    """Return options that make a deletecollection request read the objects at exactly its resourceVersion.

    kube-apiserver behaves this way because it lists them in pages. The options are unchanged if the resourceVersion
    is unset or 0, or if they have a resourceVersionMatch, limit or continue token.
    """
    is_specific = options.resource_version not in ("", "0") and not options.continue_token
    return (
        dataclasses.replace(options, match=EXACT) if is_specific and not (options.match or options.limit) else options
    )


def key_prefix(resource: Resource, request: Request, options: ListOptions) -> str:
    """Return the storage prefix to read, narrowed to a namespace if the path or the field selector names one."""
    if not resource.info.namespaced:
        return resource.info.prefix
    namespace = request.namespace
    if not namespace:
        selected = options.fields.exact("metadata.namespace")
        if selected and not names.dns1123_label(selected):
            namespace = selected
    return f"{resource.info.prefix}{namespace}/" if namespace else resource.info.prefix


async def select(
    store: Store, resource: Resource, request: Request, options: ListOptions
) -> tuple[list[Entry], ListMeta]:
    """Return one page of the stored objects that match the selectors, and the metadata for the list response.

    Raises `StatusError`, for example if the resourceVersion or continue token has expired.
    """
    return await _select_page(resource, await _open_snapshot(store, resource, request, options), options)


async def _select_page(resource: Resource, snapshot: _Snapshot, options: ListOptions) -> tuple[list[Entry], ListMeta]:
    entries, meta = await _scan(resource, snapshot, options)
    if options.shard:
        meta.shard_selector = str(options.shard)
    return entries, meta


async def _scan(resource: Resource, snapshot: _Snapshot, options: ListOptions) -> tuple[list[Entry], ListMeta]:
    selection = Selection(resource, options)
    limit = max(options.limit, 0) if snapshot.is_from_etcd else _limit(options)
    entries: list[Entry] = []
    page = await snapshot.page(limit)
    while True:
        if snapshot.is_from_etcd:
            await _refresh(resource, options, page.entries)
        matching = await selection.filter(page.entries) if selection else page.entries
        if limit and len(entries) + len(matching) > limit:
            matching = matching[: limit - len(entries)]
            entries += matching
            return entries, _continue_meta(snapshot, matching[-1].key)
        entries += matching
        if not page.more:
            return entries, ListMeta(snapshot.revision)
        last = page.entries[-1].key
        if limit and len(entries) == limit:
            return entries, _continue_meta(snapshot, last, None if selection else page.remaining)
        await asyncio.sleep(0)
        page = await snapshot.page(limit if snapshot.is_from_etcd else max(limit, _SCAN_SIZE), last)


def _continue_meta(snapshot: _Snapshot, last: str, remaining: int | None = None) -> ListMeta:
    return ListMeta(snapshot.revision, continue_token.encode(last, snapshot.prefix, snapshot.revision), remaining)


class _Snapshot:
    """A consistent view of the objects being listed, fixed at one storage revision and read page by page.

    It covers the storage keys under ``prefix`` that sort after the key ``after``. ``continued`` says that the
    revision came from a continue token, which selects the error to report if the revision has expired.
    """

    def __init__(
        self, store: Store, prefix: str, revision: Revision, after: str = "", *, continued: bool = False
    ) -> None:
        self._store, self.prefix, self.after = store, prefix, after
        self.revision = revision
        self._is_continued = continued
        self.requested = revision if continued else Revision(0)
        """The revision that the client has named, or 0."""
        self.is_from_etcd = False
        """Whether kube-apiserver would read these objects from etcd, and so convert them again."""

    @classmethod
    async def resolve(cls, store: Store, prefix: str, options: ListOptions) -> _Snapshot:
        """Choose the revision and first key of a list from its resourceVersion options or its continue token.

        Waits briefly for a revision that storage has not reached yet. Raises `StatusError`.
        """
        cache, version = store.cache, options.resource_version
        cache.require_readable(prefix)
        if options.continue_token:
            return cls._from_token(store, prefix, options)
        if not version:
            return cls(store, prefix, cache.revision)
        try:
            revision = resource_version.parse(version, store.kube)
        except InvalidResourceVersion as error:
            raise bad_request(f"invalid resource version: {error}") from error
        if not options.is_exact or store.kube.has(Feature.EXACT_LIST_WAITS):
            await resource_version.wait_for(cache, revision)
        snapshot = cls(store, prefix, revision if options.is_exact else cache.revision)
        snapshot.requested = revision
        return snapshot

    @classmethod
    def _from_token(cls, store: Store, prefix: str, options: ListOptions) -> _Snapshot:
        token = continue_token.decode(options.continue_token, prefix)
        if options.resource_version not in ("", "0"):
            raise bad_request("specifying resource version is not allowed when using continue")
        if token.revision < 0:
            return cls(store, prefix, store.cache.revision, token.after)
        return cls(store, prefix, Revision(token.revision), token.after, continued=True)

    @property
    def is_current(self) -> bool:
        """Whether the watch cache is still at this snapshot's revision."""
        return self._store.cache.revision == self.revision

    async def page(self, limit: int, after: str = "") -> Page:
        after = after or self.after
        cache = self._store.cache
        if self.is_current:
            return cache.list(self.prefix, after=after, limit=limit)
        if cache.has_expired(self.revision):
            raise self._expired(after)
        try:
            return await cache.list_at(self.prefix, at=self.revision, after=after, limit=limit)
        except Compacted as error:
            raise self._expired(after) from error
        except FutureRevision as error:
            raise unknown("etcdserver: mvcc: required revision is a future revision") from error

    def _expired(self, after: str) -> StatusError:
        if not self._is_continued:
            return resource_version.expired(_LIST_EXPIRED)
        error = resource_version.expired(_PAGE_EXPIRED)
        error.status["metadata"] = {"continue": continue_token.encode(after, self.prefix, continue_token.CURRENT)}
        return error
