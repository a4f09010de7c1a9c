"""A gRPC client for etcd, with failover and retries."""

import asyncio
import contextlib
import os
from collections.abc import AsyncGenerator, Coroutine, Sequence
from functools import cache
from pathlib import Path
from typing import Any, Final, NamedTuple

# gRPC would log every failed attempt to connect. The errors that this module raises give the reason once.
os.environ.setdefault("GRPC_VERBOSITY", "NONE")

try:
    import grpc
    import grpc.aio
except ImportError as error:  # pragma: no cover - installed with the extra
    from crdkit.apiserver.storage.errors import StorageError as _StorageError

    raise _StorageError("etcd support is missing: in a clone of crdkit, install '.[etcd]' in place of '.'") from error

from crdkit.apiserver.storage.errors import DiskFull, StorageClosed, StorageError, Unavailable
from crdkit.apiserver.storage.etcd import messages
from crdkit.apiserver.storage.etcd.settings import Endpoint, EtcdSettings

RANGE: Final = "/etcdserverpb.KV/Range"
TXN: Final = "/etcdserverpb.KV/Txn"
COMPACT: Final = "/etcdserverpb.KV/Compact"
LEASE_GRANT: Final = "/etcdserverpb.Lease/LeaseGrant"
LEASE_REVOKE: Final = "/etcdserverpb.Lease/LeaseRevoke"
STATUS: Final = "/etcdserverpb.Maintenance/Status"
_LEASE_KEEP_ALIVE: Final = "/etcdserverpb.Lease/LeaseKeepAlive"
_WATCH: Final = "/etcdserverpb.Watch/Watch"
_READS: Final = (RANGE, STATUS)

CALL_TIMEOUT: Final = 10.0
"""Seconds allowed for a call, including retries."""
_ATTEMPT_TIMEOUT: Final = 4.0
"""Seconds before failing over to the next member."""
_RETRY_DELAY: Final = 0.1
"""Seconds between attempts."""
_NOT_EXECUTED: Final = ("too many requests", "failed to connect to all addresses")
"""Parts of the messages of transient errors which prove that etcd has not executed the request."""
_REQUIRE_LEADER: Final = ("hasleader", "true")
"""Makes a partitioned member end its streams, so that they are reopened on another."""

_CHANNEL_OPTIONS: Final = (
    ("grpc.max_receive_message_length", -1),
    ("grpc.max_send_message_length", -1),
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 5_000),
    ("grpc.http2.ping_timeout_ms", 5_000),  # newer versions of gRPC use this instead; the default is a minute
    ("grpc.keepalive_permit_without_calls", 1),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.min_reconnect_backoff_ms", 1_000),  # also the connect timeout; a busy member is slow to accept
    ("grpc.max_reconnect_backoff_ms", 1_000),
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.enable_channelz", 0),
)

_NO_RESULT: Final = (
    grpc.StatusCode.UNAVAILABLE,
    grpc.StatusCode.DEADLINE_EXCEEDED,
    grpc.StatusCode.CANCELLED,
    grpc.StatusCode.UNKNOWN,  # etcd's own timeouts
    grpc.StatusCode.INTERNAL,  # a stream that was reset
)
"""The codes of calls that broke off, as opposed to being rejected by etcd."""


class OutOfRange(Exception):
    """The requested revision is compacted or in the future."""

    @property
    def compacted(self) -> bool:
        """Whether the revision is compacted, as opposed to in the future."""
        return "compacted" in str(self)


class Response(NamedTuple):
    """The protobuf bytes that etcd returned for a request."""

    body: bytes
    repeated: bool
    """Whether an earlier attempt got no result, and so may also have taken effect."""


class Client:
    """A gRPC client for an etcd cluster. It sends all calls to one member, and moves to the next if that fails."""

    def __init__(self, settings: EtcdSettings) -> None:
        credentials = _credentials(settings)
        self._channels = [_channel(endpoint, credentials) for endpoint in settings.endpoints]
        self._unary_method = cache(lambda channel, method: channel.unary_unary(method))
        self.write_ban = ""
        """If this is set, `call` sends only reads, and raises this message for everything else."""
        self._member = 0
        self._streams: set[Any] = set()
        self._closed = False
        self._interruption: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._names = ", ".join(endpoint.target for endpoint in settings.endpoints)

    async def call(
        self, method: str, request: bytes, *, seconds: float = CALL_TIMEOUT, repeatable: bool = True
    ) -> Response:
        """Send a protobuf request to the gRPC ``method`` of etcd, retrying on transient errors for up to ``seconds``.

        Unless it is ``repeatable``, a request that may have reached etcd is not sent again.

        Raises `OutOfRange` for a compacted or future revision, `Unavailable` if the request may have taken effect or
        etcd is unreachable, and `StorageError` for other failures.
        """
        if method not in _READS:
            self.require_writable()
        loop = asyncio.get_running_loop()
        deadline = loop.time() + seconds
        repeated = False
        while True:
            remaining = deadline - loop.time()
            timeout = min(remaining, _ATTEMPT_TIMEOUT) if repeatable else remaining
            member = self._member
            try:
                return Response(await self._attempt(method, request, timeout), repeated)
            except grpc.aio.AioRpcError as error:
                repeated |= error.code() in _NO_RESULT and not _was_not_executed(error)
                retry = self._prepare_retry(error, member) and (repeatable or not repeated)
                if not retry or deadline - loop.time() <= 2 * _RETRY_DELAY:
                    raise self._convert_error(error, maybe_executed=repeated) from error
            await asyncio.sleep(_RETRY_DELAY)

    def require_writable(self) -> None:
        """Raise `StorageError` if there is a `write_ban`."""
        if self.write_ban:
            raise StorageError(self.write_ban)

    async def _attempt(self, method: str, request: bytes, seconds: float) -> bytes:
        if self._closed:
            raise StorageClosed
        response: bytes = await self._unary_method(self._channel, method)(request, timeout=seconds)
        return response

    async def watch(self, request: bytes) -> AsyncGenerator[messages.WatchResponse]:
        """Yield the responses of a watch until the client closes.

        Raises `Unavailable` if the stream breaks or the client moves to another member.
        """
        async for response in self._stream(_WATCH, request):
            yield messages.read_watch(response)

    async def grant_lease(self, seconds: int) -> int:
        """Create a lease and return its ID. Raises `StorageError`."""
        return messages.read_lease((await self.call(LEASE_GRANT, messages.lease_grant(seconds))).body).id

    async def keep_alive(self, request: bytes, *, seconds: float) -> messages.LeaseResponse:
        """Send an encoded LeaseKeepAliveRequest to renew an etcd lease, and return the lease's new time to live.

        ``seconds`` is the timeout of the call. Raises `StorageError`.
        """
        async with contextlib.aclosing(self._stream(_LEASE_KEEP_ALIVE, request, seconds)) as stream:
            async for response in stream:
                return messages.read_lease(response)
        raise Unavailable(f"etcd at {self._names} did not renew a lease")

    async def _stream(self, method: str, request: bytes, seconds: float | None = None) -> AsyncGenerator[bytes]:
        """Open a stream, send one request and yield the responses."""
        if self._closed:
            return
        member, call = self._member, None
        interruption = self._interruption
        try:
            call = self._channel.stream_stream(method)(metadata=(_REQUIRE_LEADER,), timeout=seconds)
            self._streams.add(call)
            await _unless_interrupted(call.write(request), interruption)
            response = await _unless_interrupted(call.read(), interruption)
            while response is not grpc.aio.EOF:
                yield response
                response = await call.read()
        except asyncio.CancelledError:
            task = asyncio.current_task()
            if task and task.cancelling():  # otherwise `_interrupt_streams` has cancelled the call
                raise
            if not self._closed:
                raise Unavailable(f"moved to another member of etcd at {self._names}") from None
        except grpc.aio.AioRpcError as error:
            self._prepare_retry(error, member)
            raise self._convert_error(error) from error
        except asyncio.InvalidStateError as error:
            raise Unavailable(f"etcd at {self._names} has ended a stream") from error
        finally:
            if call is not None:
                self._streams.discard(call)
                call.cancel()

    def _interrupt_streams(self) -> None:
        self._interruption.set_result(None)
        self._interruption = asyncio.get_running_loop().create_future()
        for call in tuple(self._streams):
            call.cancel()

    async def close(self) -> None:
        """Cancel all streams and close the channels."""
        self._closed = True
        self._interrupt_streams()
        for channel in self._channels:
            await channel.close()

    @property
    def _channel(self) -> Any:
        return self._channels[self._member % len(self._channels)]

    def _prepare_retry(self, error: grpc.aio.AioRpcError, member: int) -> bool:
        """Return whether a failed etcd call is worth retrying, and if so, prepare for the next attempt.

        If the cluster member with index ``member``, which got the call, is unreachable or overloaded, the client moves
        on to the next one. So do its streams, which would never notice that a member has gone silent.
        """
        if _is_transient(error) and self._member == member and len(self._channels) > 1:
            self._member += 1
            self._interrupt_streams()
        return _is_transient(error)

    def _convert_error(self, error: grpc.aio.AioRpcError, *, maybe_executed: bool = False) -> Exception:
        """Convert a gRPC error to a storage error. ``maybe_executed`` says that an attempt may have taken effect."""
        details = error.details() or str(error.code())
        if error.code() is grpc.StatusCode.OUT_OF_RANGE:
            return OutOfRange(details)
        if maybe_executed or _is_transient(error):
            return Unavailable(f"etcd at {self._names} is not responding: {details}")
        if error.code() is grpc.StatusCode.RESOURCE_EXHAUSTED and "space" in details:
            return DiskFull(f"no space left in etcd at {self._names}: {details}")
        return StorageError(f"etcd at {self._names}: {details}")


def _was_not_executed(error: grpc.aio.AioRpcError) -> bool:
    return any(reason in (error.details() or "") for reason in _NOT_EXECUTED)


def _is_transient(error: grpc.aio.AioRpcError) -> bool:
    return error.code() in _NO_RESULT or _was_not_executed(error)


async def _unless_interrupted[T](operation: Coroutine[Any, Any, T], interruption: asyncio.Future[None]) -> T:
    """Await a read or write on a new gRPC stream, but raise `CancelledError` as soon as ``interruption`` is done.

    Without this, a read could hang forever, because gRPC may not wake the reader when a new stream is cancelled.
    """
    task = asyncio.ensure_future(operation)
    try:
        await asyncio.wait((task, interruption), return_when=asyncio.FIRST_COMPLETED)
        if interruption.done():
            raise asyncio.CancelledError
        return task.result()
    finally:
        task.cancel()


def _channel(endpoint: Endpoint, credentials: grpc.ChannelCredentials | None) -> grpc.aio.Channel:
    options = (*_CHANNEL_OPTIONS, ("grpc.enable_http_proxy", int(not endpoint.is_loopback)))
    if endpoint.encrypted:
        return grpc.aio.secure_channel(endpoint.target, credentials or grpc.ssl_channel_credentials(), options=options)
    return grpc.aio.insecure_channel(endpoint.target, options=options)


def _credentials(settings: EtcdSettings) -> grpc.ChannelCredentials | None:
    """Load the TLS credentials, if any are configured. Raises `StorageError` for an unreadable file."""
    files: Sequence[Path | None] = (settings.ca_file, settings.key, settings.certificate)
    if not any(files):
        return None
    try:
        ca_bundle, key, certificate = (None if path is None else path.read_bytes() for path in files)
    except OSError as error:
        raise StorageError(f"{error.filename} cannot be read: {error.strerror}") from error
    return grpc.ssl_channel_credentials(ca_bundle, key, certificate)
