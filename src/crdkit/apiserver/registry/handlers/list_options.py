"""Parsing and validation of ListOptions for list, watch and deletecollection requests."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.selectors import field_selectors, label_selectors
from crdkit.apimachinery.meta.selectors.field_selectors import FieldSelector
from crdkit.apimachinery.meta.selectors.label_selectors import LabelSelector, SelectorError
from crdkit.apimachinery.meta.status import GroupResource, bad_request, invalid
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.registry.options import flag, integer
from crdkit.apiserver.registry.request import Query, Request

if TYPE_CHECKING:
    from crdkit.apiserver.registry.handlers.shard_selector import ShardSelector

LONG_SELECTOR: Final = 4 * 1024
"""Selectors longer than this many bytes are parsed in a worker thread."""
EXACT: Final = "Exact"
NOT_OLDER_THAN: Final = "NotOlderThan"
_KIND: Final = GroupResource("meta.k8s.io", "ListOptions")
_SELECTORS: Final = ("labelSelector", "fieldSelector", "shardSelector")
_MATCH: Final = "resourceVersionMatch"
_INITIAL: Final = "sendInitialEvents"


@record(frozen=False)
class ListOptions:
    """The parsed query parameters of a list, watch or deletecollection request (meta/v1 ListOptions).

    ``match`` is resourceVersionMatch and ``initial_events`` is sendInitialEvents, both after defaulting.
    """

    labels: LabelSelector
    fields: FieldSelector
    watch: bool = False
    bookmarks: bool = False
    resource_version: str = ""
    match: str = ""
    timeout: int | None = None
    limit: int = 0
    continue_token: str = ""
    initial_events: bool | None = None
    shard: ShardSelector | None = None

    @property
    def is_exact(self) -> bool:
        """Whether a list must show the state at its resourceVersion, and not a later one."""
        if self.match:
            return self.match == EXACT
        return self.limit > 0 and bool(self.resource_version.lstrip("0"))


def has_long_selector(query: Query) -> bool:
    """Return whether the query has a selector that is too long to parse on the event loop."""
    return bool(query) and max(len(query.first(name) or "") for name in _SELECTORS) > LONG_SELECTOR


def parse_options(query: Query, kube: KubeVersion) -> ListOptions:
    """Parse ListOptions, without defaulting or validating them. Raises `StatusError` (400)."""
    timeout, limit = (integer(query, "timeoutSeconds"), integer(query, "limit")) if query else (None, None)
    try:
        labels = label_selectors.parse(query.first("labelSelector") or "", kube)
        fields = field_selectors.parse(query.first("fieldSelector") or "")
    except SelectorError as error:
        raise bad_request(str(error)) from error
    options = ListOptions(labels, fields, timeout=timeout, limit=limit or 0)
    if query:
        options.watch = flag(query, "watch")
        options.bookmarks = flag(query, "allowWatchBookmarks")
        options.resource_version = query.first("resourceVersion") or ""
        options.match = query.first(_MATCH) or ""
        options.continue_token = query.first("continue") or ""
        options.initial_events = flag(query, _INITIAL) if _INITIAL in query else None
    return options


def list_options(request: Request, kube: KubeVersion) -> ListOptions:
    """Parse, default and validate a request's ListOptions. Raises `StatusError` (400 or 422).

    The caller checks that the resource supports the fields in the field selector.
    """
    options = parse_options(request.query, kube)
    _apply_defaults(options, kube)
    errs = _validate_watch(options, kube) if options.watch else _validate_list(options)
    if errs:
        raise invalid(_KIND, "", errs, kube)
    if (selector := request.query.first("shardSelector")) and kube.has(Feature.SHARDING):
        from crdkit.apiserver.registry.handlers import shard_selector  # noqa: PLC0415 (start-up time)

        options.shard = shard_selector.parse(selector)
    return options


def _apply_defaults(options: ListOptions, kube: KubeVersion) -> None:
    """Default sendInitialEvents to true for a watch whose resourceVersion is unset or 0, if WatchList is enabled."""
    if not kube.has(Feature.WATCH_LIST) or options.initial_events is not None or options.match:
        return
    if options.watch and options.resource_version in ("", "0"):
        options.initial_events = True
        options.match = NOT_OLDER_THAN


def _validate_list(options: ListOptions) -> list[FieldError]:
    errs = []
    if match := options.match:
        if not options.resource_version:
            errs.append(
                errors.forbidden(ROOT / _MATCH, "resourceVersionMatch is forbidden unless resourceVersion is provided")
            )
        if options.continue_token:
            errs.append(errors.forbidden(ROOT / _MATCH, "resourceVersionMatch is forbidden when continue is provided"))
        if match not in (EXACT, NOT_OLDER_THAN):
            errs.append(errors.not_supported(ROOT / _MATCH, match, [EXACT, NOT_OLDER_THAN, ""]))
        if match == EXACT and options.resource_version == "0":
            errs.append(
                errors.forbidden(ROOT / _MATCH, 'resourceVersionMatch "exact" is forbidden for resourceVersion "0"')
            )
    if options.initial_events is not None:
        errs.append(errors.forbidden(ROOT / _INITIAL, "sendInitialEvents is forbidden for list"))
    return errs


def _validate_watch(options: ListOptions, kube: KubeVersion) -> list[FieldError]:
    errs = []
    match = options.match
    if options.initial_events is not None:
        if match != NOT_OLDER_THAN:
            errs.append(
                errors.forbidden(
                    ROOT / _MATCH, "sendInitialEvents requires setting resourceVersionMatch to NotOlderThan"
                )
            )
        if not kube.has(Feature.WATCH_LIST):
            detail = "sendInitialEvents is forbidden for watch unless the WatchList feature gate is enabled"
            errs.append(errors.forbidden(ROOT / _INITIAL, detail))
    if match:
        if options.initial_events is None:
            errs.append(
                errors.forbidden(
                    ROOT / _MATCH, "resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided"
                )
            )
        if match != NOT_OLDER_THAN:
            errs.append(errors.not_supported(ROOT / _MATCH, match, [NOT_OLDER_THAN]))
        if options.continue_token:
            errs.append(errors.forbidden(ROOT / _MATCH, "resourceVersionMatch is forbidden when continue is provided"))
    return errs
