"""Uvicorn's HTTP/1.1 protocol, extended for a server that has no proxy in front of it.

Uvicorn puts no limit on headers, trailers, pipelining or slow clients. It also merges trailers into the headers,
treats the body of an ``Upgrade`` request as the next request, and does not expose the client certificate.
"""

import asyncio
import re
from collections import deque
from http import HTTPStatus
from time import monotonic
from typing import Final, cast, override

import httptools
from uvicorn.config import Config
from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol, RequestResponseCycle
from uvicorn.server import ServerState

from crdkit.system import SYSTEM

MAX_HEADER_BYTES: Final = 256 * 1024
"""Lower than kube-apiserver's 1 MiB, because error messages quote headers and that must not stall other clients."""
MAX_HEADER_FIELDS: Final = 4096
MAX_URL_BYTES: Final = 65_535
"""The longest URL that httptools can parse."""
MAX_TRAILER_BYTES: Final = 4096
MAX_CHUNK_OVERHEAD: Final = 64 * 1024
"""The limit on the bytes of a chunked body that are not content."""
MAX_PIPELINED_REQUESTS: Final = 64

READ_TIMEOUT: Final = 10.0
"""Seconds to send the headers, or the rest of a body that the application did not read."""
IDLE_TIMEOUT: Final = 120.0

_METHOD: Final = re.compile(rb"[!#$%&'*+.^_`|~0-9A-Za-z-]{1,64}(?= )")
_GO_REASON_PHRASES: Final = {
    b"413": b"Request Entity Too Large",
    b"414": b"Request URI Too Long",
    b"416": b"Requested Range Not Satisfiable",
    b"418": b"I'm a teapot",
    b"422": b"Unprocessable Entity",
}
"""The phrases in which Go differs from Python. Clients expose them, for example as ``ApiException.reason``."""


def _with_go_reason_phrase(head: bytes) -> bytes:
    """Replace the text after the status code in ``HTTP/1.1 <code> <text>`` where Go's wording differs from Python's.

    ``head`` is a response's status line and headers.
    """
    code = head[9:12]
    if phrase := _GO_REASON_PHRASES.get(code):
        return b"HTTP/1.1 %b %b\r\n%b" % (code, phrase, head.partition(b"\r\n")[2])
    return head


class _ProtocolError(Exception):
    """Raised in an HTTP parser callback to stop parsing and reject the request with ``status``."""

    def __init__(self, status: HTTPStatus) -> None:
        self.status = status


def _status_for(cause: BaseException | None) -> HTTPStatus:
    return cause.status if isinstance(cause, _ProtocolError) else HTTPStatus.BAD_REQUEST


class _ResponseWriter:
    """Wraps a transport to send a response's headers and body in one write, which is faster than two.

    Only responses with a Content-Length are combined in this way.
    """

    def __init__(self, transport: asyncio.Transport) -> None:
        self._transport = transport
        self._head: bytes | None = None

    def is_closing(self) -> bool:
        return self._transport.is_closing()

    def close(self) -> None:
        self._transport.close()

    def write(self, data: bytes) -> None:
        if self._head is None and b"\r\ncontent-length: " in data:
            self._head = _with_go_reason_phrase(data)
        else:
            self._transport.write(self._head + data if self._head else data)
            self._head = b""


class _Tunnel:
    """Reads and writes the raw bytes of an upgraded connection, with flow control in both directions."""

    def __init__(self, protocol: HttpProtocol) -> None:
        self._protocol = protocol
        self.reader = asyncio.StreamReader()
        self.reader.set_transport(protocol.transport)

    async def read(self) -> bytes:
        return await self.reader.read(32 * 1024)

    async def write(self, data: bytes) -> None:
        await self._protocol.flow.drain()
        if self._protocol.is_dead:
            raise ConnectionResetError("the client has disconnected")
        self._protocol.transport.write(data)
        await asyncio.sleep(0)  # Nothing else waits while the client keeps up.

    def close(self) -> None:
        self._protocol.close()


class HttpProtocol(HttpToolsProtocol):
    """Handles one HTTP/1.1 connection, adding size limits and timeouts to uvicorn's implementation.

    The ASGI application finds extras in ``scope["state"]``: this ``connection``, ``upgrade``,
    which takes it over, and ``client_certificate``, if the client presented a valid one.
    """

    def __init__(self, config: Config, server_state: ServerState) -> None:
        super().__init__(config, server_state, app_state={})
        self.access_log = False
        self.is_silent = False
        self.used = False
        """Whether the client has sent a request."""
        self.last_active = monotonic()
        self._pending: deque[RequestResponseCycle] = deque()
        self._tunnel: _Tunnel | None = None
        self._write_paused_at = 0.0
        self._in_headers = False
        self._in_body = False
        self._discarding = False
        self._replaying = False
        self._keep_alive = True
        self._unknown_method = ""
        self._encodings: list[bytes] = []
        self._field_bytes = 0
        self._budget = MAX_HEADER_BYTES
        """How many more bytes other than body content the client may send. Enforced after each read."""

    @property
    def busy(self) -> bool:
        """Whether this connection has a request whose response has not been sent in full."""
        return bool(self._pending)

    @property
    def is_dead(self) -> bool:
        """Whether nothing more may be sent on this connection."""
        return self.is_silent or self.transport.is_closing()

    def timed_out(self, write_timeout: float) -> bool:
        """Return whether the client is too slow to send, or has read nothing for ``write_timeout`` seconds."""
        if self.is_silent:  # At the limit on connections, it is evicted like an idle one.
            return False
        if self.flow.write_paused:
            return monotonic() - self._write_paused_at > write_timeout
        if self.transport.is_closing():
            return monotonic() - self.last_active > write_timeout
        if self.busy:  # the application has its own timeout
            return False
        idle = self.used and not self._in_headers and not self._in_body
        return monotonic() - self.last_active > (IDLE_TIMEOUT if idle else READ_TIMEOUT)

    def abort(self) -> None:
        """Close the connection at once, discarding unsent data."""
        self._disconnect_requests()
        self.transport.abort()

    def close(self) -> None:
        """Close the connection after sending what is buffered, without waiting for responses."""
        self._disconnect_requests()
        self.last_active = monotonic()
        if not self.is_silent:
            self.transport.close()

    def silence(self) -> bool:
        """End the connection's requests and ignore it, without closing it. Return whether it had been alive."""
        if self.is_dead:
            return False
        self.is_silent = True
        self._disconnect_requests()
        self.flow.resume_writing()  # A response may be waiting for the client to read.
        if self._tunnel is not None:
            self._tunnel.reader.feed_eof()
        SYSTEM.drop_incoming_packets(self.socket)
        return True

    def upgrade(self) -> _Tunnel:
        """Stop speaking HTTP on this connection, and return its raw bytes."""
        self._tunnel = _Tunnel(self)
        self.flow.resume_reading()
        if self.is_dead:
            self._tunnel.reader.feed_eof()
        return self._tunnel

    # Transport events

    @override
    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
        super().connection_made(transport)
        self.socket = transport.get_extra_info("socket")
        self.app_state |= {"connection": self, "upgrade": self.upgrade}
        if certificate := transport.get_extra_info("peercert"):
            der = transport.get_extra_info("ssl_object").getpeercert(binary_form=True)
            self.app_state["client_certificate"] = certificate, der

    @override
    def connection_lost(self, exc: Exception | None) -> None:
        super().connection_lost(exc)
        self.app_state.clear()  # breaks a reference cycle
        if self._tunnel is not None:
            self._tunnel.reader.feed_eof()
        self._disconnect_requests()
        self._release_request()

    @override
    def pause_writing(self) -> None:
        super().pause_writing()
        self._write_paused_at = monotonic()

    @override
    def shutdown(self) -> None:
        self._keep_alive = False
        if self.is_silent:
            self.abort()
        elif not self.transport.is_closing():
            super().shutdown()

    @override
    def data_received(self, data: bytes) -> None:  # type: ignore[override]  # Transports pass only bytes.
        if self.is_silent:
            return
        if self._tunnel is not None:
            self._tunnel.reader.feed_data(data)
            return
        self._budget -= len(data)
        while data and not self._discarding:
            data = self._parse(data)
        if self._budget < 0 and not self._discarding:
            self._reject(HTTPStatus.REQUEST_HEADER_FIELDS_TOO_LARGE)

    def _parse(self, data: bytes) -> bytes:
        """Feed received bytes to the HTTP parser, and return the bytes that still need parsing, usually none.

        An Upgrade request or an unknown HTTP method stops the parser. In that case a new parser is installed, and
        the caller must call this method again with the returned bytes.
        """
        at_request_start = not self._in_headers and not self._in_body
        previous_request = self.cycle
        try:
            self.parser.feed_data(data)
        except httptools.HttpParserUpgrade as upgrade:
            self._decline_upgrade()
            return data[upgrade.args[0] :]
        except httptools.HttpParserInvalidMethodError:
            if at_request_start and self.cycle is previous_request and (method := _METHOD.match(data)):
                # The parser knows a fixed list of methods, but the API responds to any other with a Status.
                self._unknown_method = method[0].decode()
                self.parser = httptools.HttpRequestParser(self)
                return b"OPTIONS" + data[method.end() :]
            self._reject(HTTPStatus.BAD_REQUEST)
        except httptools.HttpParserError as error:
            # A local variable for the cause would form a cycle through its traceback, and keep ``data`` in memory.
            self._reject(_status_for(error.__context__))
        return b""

    def _decline_upgrade(self) -> None:
        """Treat an Upgrade or CONNECT request as ordinary HTTP, so that its body is still read.

        httptools stops parsing after the headers of such a request. A new parser is given a dummy request with the
        same Content-Length or Transfer-Encoding, which leaves it expecting the body.
        """
        framing = [
            b"%b: %b\r\n" % header for header in self.headers if header[0] in (b"content-length", b"transfer-encoding")
        ]
        self.parser = httptools.HttpRequestParser(self)
        self._replaying = True
        self._parse(b"POST / HTTP/1.1\r\n%b\r\n" % b"".join(framing))
        self._replaying = False

    # Parser events

    @override
    def on_message_begin(self) -> None:
        if self._replaying:
            return
        if len(self._pending) >= MAX_PIPELINED_REQUESTS or not self._keep_alive:
            raise _ProtocolError(HTTPStatus.BAD_REQUEST)
        super().on_message_begin()
        self._in_headers, self._encodings = True, []
        self.last_active = monotonic()

    @override
    def on_url(self, url: bytes) -> None:
        self.url += url
        if len(self.url) > MAX_URL_BYTES:
            raise _ProtocolError(HTTPStatus.REQUEST_URI_TOO_LONG)

    @override
    def on_header(self, name: bytes, value: bytes) -> None:
        self._field_bytes += len(name) + len(value)
        limit = MAX_HEADER_BYTES if self._in_headers else MAX_TRAILER_BYTES
        if self._field_bytes > limit or len(self.headers) >= MAX_HEADER_FIELDS:
            raise _ProtocolError(HTTPStatus.REQUEST_HEADER_FIELDS_TOO_LARGE)
        if not self._in_headers:  # trailers are dropped, so they cannot add credentials that a proxy did not see
            return
        name, value = name.lower(), value.rstrip(b" \t")
        self.headers.append((name, value))
        if name == b"expect":
            self.expect_100_continue |= value.lower() == b"100-continue"
        elif name == b"transfer-encoding":
            self._encodings.append(value.strip().lower())

    @override
    def on_headers_complete(self) -> None:
        if self._replaying:
            return
        if self._encodings and self._encodings != [b"chunked"]:
            raise _ProtocolError(HTTPStatus.NOT_IMPLEMENTED)
        super().on_headers_complete()
        if self._unknown_method:
            self.scope["method"], self._unknown_method = self._unknown_method, ""
        if self.scope["method"] != "HEAD":  # uvicorn writes no body for HEAD, not even an empty one
            self.cycle.transport = cast("asyncio.Transport", _ResponseWriter(self.transport))
        self._pending.append(self.cycle)
        self.used, self._in_headers, self._in_body = True, False, True
        self._budget, self._field_bytes = MAX_CHUNK_OVERHEAD, 0
        # uvicorn would also close the connection after an Upgrade request with a body, which it cannot read.
        self._keep_alive &= self.scope["http_version"] != "1.0" and self.parser.should_keep_alive()
        # If the response comes before the end of the body, stay open: closing would reset a client that is still
        # sending. The exception is a client that waits for "100 Continue", since it may never send the body.
        self.cycle.keep_alive = not self.expect_100_continue

    @override
    def on_body(self, body: bytes) -> None:
        super().on_body(body)
        self._budget += len(body)

    @override
    def on_message_complete(self) -> None:
        if self.parser.should_upgrade():  # the body is still to come
            return
        super().on_message_complete()
        self._in_body = False
        self._budget, self._field_bytes = MAX_HEADER_BYTES, 0
        self.cycle.keep_alive = self._keep_alive
        if not self._pending:
            self._release_request()
            if not self._keep_alive:
                self.shutdown()

    @override
    def on_response_complete(self) -> None:
        self._pending.popleft().body = bytearray()
        if self.pipeline:
            super().on_response_complete()
        elif not self.transport.is_closing():
            self.flow.resume_reading()  # `timed_out` replaces uvicorn's keep-alive timer, which any stray byte cancels
        self.last_active = monotonic()
        if not (self._pending or self._in_headers or self._in_body):
            self._release_request()

    def _reject(self, status: HTTPStatus) -> None:
        """Reject a malformed or oversized request with ``status`` and close the connection.

        The error response is omitted if a response to this or an earlier pipelined request is already under way.
        """
        self._discarding = True
        if self.busy and not self._in_body:  # the earlier requests are complete and get their responses
            self.shutdown()
            return
        if not self.transport.is_closing():
            if not self._in_body or not (self.pipeline or self.cycle.response_started):
                phrase = _GO_REASON_PHRASES.get(b"%d" % status, b"").decode() or status.phrase
                line = f"{status.value} {phrase}"
                headers = "content-type: text/plain; charset=utf-8\r\nconnection: close"
                self.transport.write(f"HTTP/1.1 {line}\r\n{headers}\r\n\r\n{line}".encode())
            self.transport.close()
        self._disconnect_requests()

    def _disconnect_requests(self) -> None:
        """Tell every unfinished request on this connection that the client has disconnected.

        If requests are pipelined, uvicorn itself would tell only the last one.
        """
        for cycle in self._pending:
            cycle.disconnected = True
            cycle.message_event.set()
        self._pending.clear()
        self.pipeline.clear()

    def _release_request(self) -> None:
        """Forget the URL and headers of the finished request, so that idle connections do not keep them in memory."""
        self.url, self.headers = b"", []
        self.scope = self.cycle = None  # type: ignore[assignment]
