"""Keeps web pages from using a server that needs no credentials. A browser lets any page connect to loopback.

A page whose name has been rebound to the server's address even has the server's origin, so neither Origin nor Host
can show that a request is harmless. Instead, this looks for the headers that a browser adds and a page cannot remove.
See https://fetch.spec.whatwg.org/#forbidden-request-header.
"""

from typing import Final

from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apiserver.endpoints.messages import HttpRequest

LOOPBACK_HOSTS: Final = ("127.0.0.1", "localhost", "[::1]")


def reject_web_page(request: HttpRequest) -> None:
    """Raise `StatusError` (403) if a web page may have caused a request that has no credentials.

    Reads count too: a Secret may hold a token, and a GET of a pod's ``proxy`` may change anything.
    """
    if _is_from_browser(request) and not _is_harmless(request):
        raise StatusError(failure(403, "Forbidden", "a request from a web page needs credentials"))


def _is_from_browser(request: HttpRequest) -> bool:
    headers = request.headers
    if b"sec-fetch-site" in headers:
        return True
    has_browser_agent = headers.get(b"user-agent").startswith("Mozilla/")
    # Over plain HTTP, a browser sends Sec-Fetch-* only to loopback. A script's fetch has Accept-Language too, but
    # Node's adds Sec-Fetch-Mode, and Deno's is recognized on loopback, where no page can choose its User-Agent.
    may_be_browser = has_browser_agent or headers.get(b"host").rpartition(":")[0] not in LOOPBACK_HOSTS
    if may_be_browser and b"accept-language" in headers and b"sec-fetch-mode" not in headers:
        return True
    if b"origin" not in headers:
        return False
    # Other clients send the server's own origin, for a WebSocket. A page cannot choose that handshake's User-Agent.
    is_own = headers.get(b"origin").partition("://")[2].rstrip("/") == headers.get(b"host")
    return not (request.wants_websocket and is_own) or has_browser_agent


def _is_harmless(request: HttpRequest) -> bool:
    """Return whether a request only reads a path such as ``/healthz``, or a URL that the user has entered."""
    if (
        request.method not in ("GET", "HEAD")
        or request.wants_websocket
        or request.user is not request.authenticated_user
    ):
        return False
    is_entered = request.headers.get(b"sec-fetch-site") == "none"  # It stays so after a redirect by another site.
    return not request.info.is_resource or (is_entered and not request.info.subresource)
