"""Serves the proxy subresource of pods and Services, which passes an HTTP request on to a pod.

See https://kubernetes.io/docs/tasks/access-application-cluster/access-cluster-services/.
"""

import random
import string
from contextlib import suppress
from typing import NamedTuple
from urllib.parse import quote, urlencode, urlsplit

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.status import StatusError, bad_request, failure
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.endpoints.messages import HttpRequest, HttpResponse
from crdkit.apiserver.http_client import open_exchange, unverified_tls_context
from crdkit.apiserver.proxy.forwarding import Forwarder, quote_path
from crdkit.simulation.kubelet.kubelet import PodKubelet
from crdkit.simulation.objects import POD, SERVICE, integer, name_of
from crdkit.simulation.recorder import NOT_SIMULATED, MissingRule
from crdkit.simulation.services import ready_endpoints


class _Destination(NamedTuple):
    scheme: str
    pod: JsonObject
    port: int


async def proxy(kubelet: PodKubelet, request: HttpRequest, forwarder: Forwarder) -> HttpResponse:
    """Pass a request on to the pod or Service that it names, which exists. Raises `StatusError`."""
    destination = _destination(kubelet, request)
    _check_is_simulated(kubelet, request, destination)
    prefix, path = _split_path(request.path)
    query = quote(request.raw_query, safe=string.punctuation) or urlencode(request.query, doseq=True)
    suffix = f"?{query}" if query else ""
    if not path and request.method in ("GET", "HEAD") and not request.upgrade_protocol:
        # A page's relative links work only with the final slash.
        return HttpResponse(b"", 301, content_type="", headers=[("Location", f"{prefix}/{suffix}")])
    address = f"{destination.pod['status'].get('podIP', '')}:{destination.port}"
    host = request.headers.get(b"host") or address
    tls = unverified_tls_context() if destination.scheme == "https" else None
    try:
        exchange = await open_exchange(kubelet.connect(destination.pod, destination.port), tls)
        headers = [("Host", host), ("X-Forwarded-Uri", quote_path(request.path))]
        response = await forwarder.forward(request, exchange, (path or "/") + suffix, headers)
    except (OSError, LookupError) as error:
        raise _unavailable(f"error trying to reach service: {_describe(error, address)}") from error
    response.headers = [
        (name, _through_proxy(value, prefix, (address, host)) if name == "location" else value)
        for name, value in response.headers
    ]
    return response


def _destination(kubelet: PodKubelet, request: HttpRequest) -> _Destination:
    """Return the pod and port for a request whose name has the form ``[SCHEME:]NAME[:PORT]``."""
    info = request.info
    match info.name.split(":"):
        case [name]:
            scheme, port = "", ""
        case [name, port]:
            scheme = ""
        case ["" | "http" | "https" as scheme, name, port]:
            pass
        case _:
            raise bad_request(f"invalid {info.resource.removesuffix('s')} request {fmt.quote(info.name)}")
    if info.resource == SERVICE.plural:
        service = kubelet.informers[SERVICE].get(info.namespace, name) or {"spec": {}}
        return _Destination(scheme, *_endpoint(kubelet, service, info.name, port))
    pod = kubelet.informers[POD].get(info.namespace, name)
    if pod is None or "podIP" not in pod["status"]:
        raise bad_request("address not allowed")
    declared = [entry["containerPort"] for spec in pod["spec"]["containers"] for entry in spec.get("ports", ())]
    number = integer(port) if port else next(iter(declared), 443 if scheme == "https" else 80)
    if not 0 < number < 2**16:
        raise bad_request(f"invalid port {fmt.quote(port)}")
    return _Destination(scheme, pod, number)


def _endpoint(kubelet: PodKubelet, service: JsonObject, full_name: str, port: str) -> tuple[JsonObject, int]:
    """Return a random ready pod of a Service, and its target for the port with a name or number."""
    port_name = port
    if number := integer(port):
        names = [entry.get("name", "") for entry in service["spec"].get("ports", ()) if entry["port"] == number]
        if not names:
            raise _unavailable(f"no service port {number} found for service {fmt.quote(name_of(service))}")
        port_name = names[0]
    targets = [
        (endpoint.pod, endpoint.ports[port_name])
        for endpoint in ready_endpoints(kubelet.informers, service)
        if endpoint.pod and port_name in endpoint.ports
    ]
    if not targets:
        raise _unavailable(f"no endpoints available for service {fmt.quote(full_name)}")
    reachable = [target for target in targets if kubelet.can_connect(*target)]
    return random.choice(reachable or targets)  # noqa: S311


def _check_is_simulated(kubelet: PodKubelet, request: HttpRequest, destination: _Destination) -> None:
    if kubelet.can_connect(destination.pod, destination.port):
        return
    limitation = kubelet.limitation(destination.pod)
    reason = limitation or f"no local port is registered for the port {destination.port}"
    message = f"{request.info.resource}/proxy is not simulated: {reason}"
    kubelet.warn(destination.pod, NOT_SIMULATED, message if limitation else MissingRule(message))
    raise StatusError(failure(501, "NotImplemented", message))


def _split_path(path: str) -> tuple[str, str]:
    """Return the path of the subresource, such as ``/api/v1/namespaces/a/pods/b/proxy``, and the rest."""
    segments = quote_path(path).split("/")
    prefix = "/".join(segments[:8])
    return prefix, "".join(f"/{segment}" for segment in segments[8:])


def _through_proxy(location: str, prefix: str, hosts: tuple[str, ...]) -> str:
    """Return the location of a redirect, which leads through the proxy if it is to one of ``hosts``."""
    with suppress(ValueError):  # A malformed URL is passed on as it is.
        url = urlsplit(location)
        if url.netloc in ("", *hosts) and url.path.startswith("/") and not url.path.startswith(prefix):
            return url._replace(scheme="", netloc="", path=prefix + url.path).geturl()
    return location


def _describe(error: Exception, address: str) -> str:
    if isinstance(error, ConnectionRefusedError):
        return f"dial tcp {address}: connect: connection refused"
    return str(error)


def _unavailable(message: str) -> StatusError:
    return StatusError(failure(503, "ServiceUnavailable", message))
