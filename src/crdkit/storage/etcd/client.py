"""A gRPC client for etcd, with failover, retries and authentication."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncGenerator, Coroutine, Sequence
from functools import cache
from pathlib import Path
from typing import Any, Final, NamedTuple, TypeVar

try:
    import grpc
    import grpc.aio
except ImportError as error:  # pragma: no cover - installed with the extra
    from crdkit.storage.errors import StorageError as _StorageError

    raise _StorageError("etcd support is not installed: run pip install '.[etcd]' in a clone of crdkit") from error

from crdkit.storage.errors import DiskFull, StorageClosed, StorageError, Unavailable
from crdkit.storage.etcd import messages
from crdkit.storage.etcd.settings import Endpoint, EtcdSettings

RANGE: Final = "/etcdserverpb.KV/Range"
TXN: Final = "/etcdserverpb.KV/Txn"
COMPACT: Final = "/etcdserverpb.KV/Compact"
LEASE_GRANT: Final = "/etcdserverpb.Lease/LeaseGrant"
LEASE_REVOKE: Final = "/etcdserverpb.Lease/LeaseRevoke"
STATUS: Final = "/etcdserverpb.Maintenance/Status"
_AUTHENTICATE: Final = "/etcdserverpb.Auth/Authenticate"
_LEASE_KEEP_ALIVE: Final = "/etcdserverpb.Lease/LeaseKeepAlive"
_WATCH: Final = "/etcdserverpb.Watch/Watch"

CALL_TIMEOUT: Final = 10.0
"""Seconds allowed for a call, including retries."""
_ATTEMPT_TIMEOUT: Final = 4.0
"""Seconds before failing over to the next member."""
_RETRY_DELAY: Final = 0.1
"""Seconds between attempts."""
_AUTH_EXPIRED: Final = "invalid auth token"
_REQUIRE_LEADER: Final = ("hasleader", "true")
"""Makes a partitioned member end its streams, so that they are reopened on another."""

_CHANNEL_OPTIONS: Final = (
    ("grpc.max_receive_message_length", -1),
    ("grpc.max_send_message_length", -1),
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 5_000),
    ("grpc.keepalive_permit_without_calls", 1),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.min_reconnect_backoff_ms", 1_000),  # also the connect timeout; a busy member is slow to accept
    ("grpc.max_reconnect_backoff_ms", 1_000),
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.enable_channelz", 0),
)

_RETRYABLE: Final = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED, grpc.StatusCode.CANCELLED)


T = TypeVar("T")


class OutOfRange(Exception):
    """The requested revision is compacted or in the future."""

    @property
    def compacted(self) -> bool:
        """Whether the revision is compacted, as opposed to in the future."""
        return "compacted" in str(self)


class Response(NamedTuple):
    """The protobuf bytes that etcd returned for a request, and whether it took more than one attempt to get them."""

    body: bytes
    first: bool
    """Whether the first attempt got this response. If not, an earlier attempt may also have taken effect."""


class Client:
    """A gRPC client for an etcd cluster. It sends all calls to one member, and moves to the next if that fails."""

    def __init__(self, settings: EtcdSettings) -> None:
        self._settings = settings
        credentials = _credentials(settings)
        self._channels = [_channel(endpoint, credentials) for endpoint in settings.endpoints]
        self._unary_method = cache(lambda channel, method: channel.unary_unary(method))
        self._member = 0
        # Wait for the only member to recover; if there are several, fail over instead.
        self._wait_for_ready = len(self._channels) == 1
        self._token: str | None = None
        self._streams: set[Any] = set()
        self._closed = False
        self._closing: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._names = ", ".join(endpoint.target for endpoint in settings.endpoints)

    async def call(self, method: str, request: bytes, *, seconds: float = CALL_TIMEOUT) -> Response:
        """Send a protobuf request to the gRPC ``method`` of etcd, retrying on transient errors for up to ``seconds``.

        Raises `OutOfRange` for a compacted or future revision, and `StorageError` for other failures.
        """
        loop = asyncio.get_running_loop()
        deadline = loop.time() + seconds
        first = True
        while True:
            remaining = deadline - loop.time()
            member = self._member
            try:
                return Response(await self._attempt(method, request, min(remaining, _ATTEMPT_TIMEOUT)), first)
            except grpc.aio.AioRpcError as error:
                if not self._prepare_retry(error, member) or deadline - loop.time() <= _RETRY_DELAY:
                    raise self._convert_error(error) from error
            first = False
            await asyncio.sleep(_RETRY_DELAY)

    async def _attempt(self, method: str, request: bytes, seconds: float) -> bytes:
        if self._closed:
            raise StorageClosed
        response: bytes = await self._unary_method(self._channel, method)(
            request, timeout=seconds, metadata=await self._metadata(), wait_for_ready=self._wait_for_ready
        )
        return response

    async def watch(self, request: bytes) -> AsyncGenerator[messages.WatchResponse]:
        """Yield the responses of a watch until the client closes. Raises `Unavailable` if the stream breaks."""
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
        try:
            metadata = (*await self._metadata(), _REQUIRE_LEADER)
            call = self._channel.stream_stream(method)(
                metadata=metadata, timeout=seconds, wait_for_ready=self._wait_for_ready
            )
            self._streams.add(call)
            await self._unless_closed(call.write(request))
            response = await self._unless_closed(call.read())
            while response is not grpc.aio.EOF:
                yield response
                response = await call.read()
        except asyncio.CancelledError:
            task = asyncio.current_task()
            if not self._closed or (task and task.cancelling()):  # otherwise `close` has cancelled the call
                raise
        except grpc.aio.AioRpcError as error:
            self._prepare_retry(error, member)
            raise self._convert_error(error) from error
        except StorageClosed:
            return
        except asyncio.InvalidStateError as error:
            raise Unavailable(f"etcd at {self._names} has ended a stream") from error
        finally:
            if call is not None:
                self._streams.discard(call)
                call.cancel()

    async def _unless_closed(self, operation: Coroutine[Any, Any, T]) -> T:
        """Await a read or write on a gRPC stream, but raise `StorageClosed` as soon as this client is closed.

        Without this, a read could hang forever, because gRPC may not wake the reader when a new stream is cancelled.
        """
        task = asyncio.ensure_future(operation)
        try:
            await asyncio.wait((task, self._closing), return_when=asyncio.FIRST_COMPLETED)
            if self._closed:
                raise StorageClosed
            return task.result()
        finally:
            task.cancel()

    def forget_token(self) -> None:
        """Discard the etcd auth token, which may no longer be valid, so that the next call logs in again."""
        self._token = None

    async def close(self) -> None:
        """Cancel all streams and close the channels."""
        self._closed = True
        if not self._closing.done():
            self._closing.set_result(None)
        for call in tuple(self._streams):
            call.cancel()
        for channel in self._channels:
            await channel.close()

    @property
    def _channel(self) -> Any:
        return self._channels[self._member % len(self._channels)]

    async def _metadata(self) -> tuple[tuple[str, str], ...]:
        if not self._settings.username:
            return ()
        if self._token is None:
            request = messages.authenticate(self._settings.username, self._settings.password)
            response = await self._channel.unary_unary(_AUTHENTICATE)(
                request, timeout=_ATTEMPT_TIMEOUT, wait_for_ready=self._wait_for_ready
            )
            self._token = messages.read_token(response)
        return (("token", self._token),)

    def _prepare_retry(self, error: grpc.aio.AioRpcError, member: int) -> bool:
        """Return whether a failed etcd call is worth retrying, and if so, prepare for the next attempt.

        An expired auth token is discarded. If the cluster member with index ``member``, which got the call, is
        unreachable or overloaded, the client moves on to the next one.
        """
        if _AUTH_EXPIRED in (error.details() or ""):
            self.forget_token()
            return True
        if error.code() in _RETRYABLE or "too many requests" in (error.details() or ""):
            if self._member == member:
                self._member += 1
            return True
        return False

    def _convert_error(self, error: grpc.aio.AioRpcError) -> Exception:
        """Convert a gRPC error to a storage error."""
        details = error.details() or str(error.code())
        match error.code():
            case grpc.StatusCode.OUT_OF_RANGE:
                return OutOfRange(details)
            case code if code in _RETRYABLE or _AUTH_EXPIRED in details:
                return Unavailable(f"etcd at {self._names} is not responding: {details}")
            case grpc.StatusCode.RESOURCE_EXHAUSTED if "space" in details:
                return DiskFull(f"no space left in etcd at {self._names}: {details}")
            case _:
                return StorageError(f"etcd at {self._names}: {details}")


def _channel(endpoint: Endpoint, credentials: grpc.ChannelCredentials | None) -> grpc.aio.Channel:
    if endpoint.encrypted:
        return grpc.aio.secure_channel(
            endpoint.target, credentials or grpc.ssl_channel_credentials(), options=_CHANNEL_OPTIONS
        )
    return grpc.aio.insecure_channel(endpoint.target, options=_CHANNEL_OPTIONS)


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
