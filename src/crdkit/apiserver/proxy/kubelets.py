"""Passes the log, exec, attach and portforward requests for a pod on to the kubelet of a real Node."""

import asyncio
from contextlib import ExitStack, closing
from typing import Final, NamedTuple
from urllib.parse import urlencode

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError, bad_request, failure, internal_error, unknown
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.endpoints.messages import HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.watch_stream import WatchStream
from crdkit.apiserver.http_client import Exchange, open_exchange, unverified_tls_context
from crdkit.apiserver.proxy.forwarding import STREAM_SECONDS, Forwarder, quote_path
from crdkit.apiserver.registry.options import flag
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.webhooks.network_errors import describe_connect_error, describe_read_error

_POD: Final = find_kind("v1", "Pod")
_NODE: Final = find_kind("v1", "Node")
_PATHS: Final = {"log": "containerLogs", "exec": "exec", "attach": "attach", "portforward": "portForward"}
"""The first segment of the kubelet's path for each subresource."""
_ADDRESS_TYPES: Final = ("InternalIP", "ExternalIP", "Hostname")
"""The order of preference that kubeadm configures."""
_STREAM_FLAGS: Final = {"stdin": "input", "stdout": "output", "stderr": "error", "tty": "tty"}
"""The kubelet's name for each query parameter of exec and attach."""
_LOG_FLAGS: Final = ("follow", "previous", "timestamps")
_LOG_VALUES: Final = ("sinceSeconds", "sinceTime", "tailLines", "limitBytes", "stream")
_MAX_ERROR_BYTES: Final = 50_000


class KubeletRequest(NamedTuple):
    """The address of a kubelet, and the path and query that stand there for a request about a pod."""

    host: str
    port: int
    target: str

    @property
    def address(self) -> str:
        """The kubelet's ``host:port``."""
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


def kubelet_request(cache: Cache, request: HttpRequest) -> KubeletRequest | None:
    """Return what to ask a kubelet for a valid request, or None unless it is about a pod on a Node with a kubelet.

    A kubelet always reports its port, which the Nodes that tests create by hand seldom have.
    """
    info = request.info
    if info.group or info.resource != _POD.plural or info.subresource not in _PATHS:
        return None
    pod = _read(cache, f"{_POD.prefix}{info.namespace}/{info.name}")
    status = _read(cache, _NODE.prefix + pod.get("spec", {}).get("nodeName", "")).get("status", {})
    port = status.get("daemonEndpoints", {}).get("kubeletEndpoint", {}).get("Port", 0)
    hosts = [
        entry["address"] for kind in _ADDRESS_TYPES for entry in status.get("addresses", ()) if entry["type"] == kind
    ]
    if not hosts or not 0 < port < 2**16:
        return None
    segments = ["", _PATHS[info.subresource], info.namespace, info.name]
    if info.subresource != "portforward":
        segments.append(request.query.first("container") or pod["spec"]["containers"][0]["name"])
    query = urlencode(_parameters(request), errors="replace")
    return KubeletRequest(hosts[0], port, quote_path("/".join(segments)) + (f"?{query}" if query else ""))


def _read(cache: Cache, key: str) -> JsonObject:
    entry = cache.get(key)
    obj: JsonObject = json.decode(entry.value) if entry else {}
    return obj


def _parameters(request: HttpRequest) -> list[tuple[str, str]]:
    query = request.query
    match request.info.subresource:
        case "log":
            flags = [(name, "true") for name in _LOG_FLAGS if flag(query, name)]
            return flags + [(name, value) for name in _LOG_VALUES if (value := query.first(name))]
        case "portforward":
            return [("port", ",".join(query.all("ports")))] if "ports" in query else []
        case _:
            flags = [(own_name, "1") for name, own_name in _STREAM_FLAGS.items() if flag(query, name)]
            return flags + [("command", word) for word in query.all("command")]


async def forward_to_kubelet(forwarder: Forwarder, kubelet: KubeletRequest, request: HttpRequest) -> HttpResponse:
    """Return a kubelet's response to an authorized request. Raises `StatusError`.

    As with kube-apiserver's defaults, the kubelet's certificate is not verified, and it gets no credentials.
    """
    is_log = request.info.subresource == "log"
    if not is_log and not request.upgrade_protocol:
        raise bad_request("Upgrade request required")
    try:
        exchange = await open_exchange(asyncio.open_connection(kubelet.host, kubelet.port), unverified_tls_context())
    except ValueError as error:
        raise unknown(f"error dialing backend: invalid address: {error}") from error
    except OSError as error:
        raise unknown(f"error dialing backend: {describe_connect_error(error, kubelet.host, kubelet.port)}") from error
    try:
        if is_log:
            return await _log(forwarder, exchange, kubelet, request)
        return await forwarder.forward(request, exchange, kubelet.target, [("Host", kubelet.address)])
    except OSError as error:
        raise unknown(f"error reading from the kubelet: {describe_read_error(error)}") from error


async def _log(forwarder: Forwarder, exchange: Exchange, kubelet: KubeletRequest, request: HttpRequest) -> HttpResponse:
    """Fetch a container's log from a kubelet, and return it as the response to a client.

    The client's request is not forwarded as it is, since a kubelet returns neither a Status nor a WebSocket.
    """
    with ExitStack() as cleanup:
        cleanup.enter_context(closing(exchange))
        await exchange.send("GET", kubelet.target, [("Host", kubelet.address), ("User-Agent", "crdkit")])
        if exchange.status != 200:
            message = await exchange.read_all(_MAX_ERROR_BYTES)
            raise _log_error(exchange.status, message.decode(errors="replace").strip())
        if request.wants_websocket:
            from crdkit.apiserver.endpoints import websocket  # noqa: PLC0415 (start-up time)

            response = websocket.log_response(request, exchange.body(), STREAM_SECONDS, forwarder.streams)
            assert isinstance(response.body, WatchStream)
            response.body.on_close.append(exchange.close)
        else:
            response = await forwarder.response(request, exchange)
            response.content_type = "text/plain"
        if isinstance(response.body, WatchStream):
            cleanup.pop_all()
        return response


def _log_error(code: int, message: str) -> StatusError:
    if code == 400:
        return bad_request(message)
    if code == 404:
        return StatusError(failure(404, "NotFound", message))
    return internal_error(message)
