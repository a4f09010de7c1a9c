"""Defines `WriteContext`, the per-request state passed to each step of a write (decoding, admission, validation)."""

from collections.abc import Awaitable, Callable, Coroutine, Mapping, Sequence
from dataclasses import field
from typing import Any, Protocol

from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.offload import BudgetExceeded, run_by_size, run_coroutine_in_thread
from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.auth.access_control import AccessControl
from crdkit.apiserver.registry.encoding.applied_values import AppliedValues
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.options import WriteOptions
from crdkit.apiserver.registry.request import Request, Response, WatchResponse
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import Precondition
from crdkit.options.declarations import Options

type Guard = Callable[[], Awaitable[Sequence[Precondition]]]
"""Checks that an admitted write may still be stored, and returns the revisions of the storage keys that it checked.

If one of those keys changes before the commit, the guard is called again and only the commit is repeated. It raises
`StatusError` to reject the write, or `ResourceChanged` if the request must start again.
"""


class Cluster(Protocol):
    """Gives per-kind code and admission plugins access to stored objects, authorization and server options."""

    cache: Cache
    access_control: AccessControl
    options: Options
    controllers: bool
    """Whether the built-in controllers run."""
    plugin_settings: Mapping[str, Any]
    """The settings of each admission plugin in the configuration file, in its own type."""

    def resolve_kind(self, api_version: str, kind: str) -> ResourceInfo | None:
        """Return the resource that serves a kind, or None if it is not served."""

    async def handle(self, request: Request) -> Response | WatchResponse:
        """Handle an API request that the server sends to itself, like kube-apiserver's loopback client.

        Raises `StatusError` if the request fails.
        """


@record(frozen=False)
class WriteContext:
    """The request, options and intermediate results of one attempt to write one object.

    Every step of the write receives it as ``ctx``. A retry after a conflict gets a new context.
    """

    info: ResourceInfo
    request: Request
    options: WriteOptions
    cluster: Cluster | None = None
    """Access to the rest of the cluster, or None in the dry runs of `crdkit.CRD`."""
    use_thread: bool = False
    """Whether CPU-bound stages run in a worker thread, so that they do not delay other clients."""
    guards: list[Guard] = field(default_factory=list)
    """Conditions on other objects, such as an active namespace, that must hold when the write commits."""
    on_finish: list[Callable[[], Awaitable[None]]] = field(default_factory=list)
    """Callbacks that run when this write attempt ends, whether or not it succeeded."""
    committed: bool = False
    """Whether the new object has been stored. Stays false for dry runs and no-op updates."""
    applied: AppliedValues | None = None
    """The values of a server-side apply that normalization changed, or None for other verbs."""
    metadata_errors: Sequence[FieldError] = ()
    """The result of the metadata validation that all updates share."""
    has_generate_name: bool = False
    generated_name: bool = False
    """Whether the name came from ``generateName``, in which case a name collision is retried."""
    canonical: bool = True
    """Whether the object can be read back without pruning or defaulting. A stage that cannot ensure this clears it."""

    @property
    def on_event_loop(self) -> bool:
        """Whether this write runs on a server's event loop, where slow work would delay other clients.

        If so, validation should limit its own work, and raise `BudgetExceeded` to be restarted in a worker thread.
        """
        return self.cluster is not None and not self.use_thread

    async def run[**P, T](self, function: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
        """Call a CPU-bound function without stalling other clients, and return its result.

        For a large object the call runs in a worker thread. Otherwise it runs directly, and is restarted in a thread
        if it raises `BudgetExceeded` to signal that it is too slow for the event loop.
        """
        is_large = self.use_thread
        if not is_large:
            try:
                return function(*args, **kwargs)
            except BudgetExceeded:
                self.use_thread = True
        try:
            return await run_by_size(self.info.prefix, len(self.request.body), function, *args, **kwargs)
        finally:
            self.use_thread = is_large  # One slow stage does not make the later ones slow.

    def run_coroutine[T](self, stage: Coroutine[Any, Any, T]) -> Awaitable[T]:
        """Return an awaitable that runs ``stage``, a CPU-heavy step of this write, in a thread if the object is large.

        ``stage`` may call a conversion webhook, but must not wait for any other I/O.
        """
        return run_coroutine_in_thread(stage) if self.use_thread else stage
