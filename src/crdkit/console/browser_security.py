"""Protects the web console against requests from other web sites, and against scripts injected through objects."""

from typing import Final

from crdkit.apimachinery.meta.status import StatusError, failure
from crdkit.apiserver.endpoints.messages import HttpRequest
from crdkit.apiserver.endpoints.web_pages import LOOPBACK_HOSTS

RESPONSE_HEADERS: Final = {
    "Content-Security-Policy": "default-src 'none'; frame-ancestors 'none'",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "same-origin",
    "X-Content-Type-Options": "nosniff",
}
"""Added to every response that does not set them itself."""


def check_host_and_origin(request: HttpRequest) -> None:
    """Raise `StatusError` (403) if another web site may have made the browser send this request to the console.

    The Host header must name the local machine, on any port, which defeats DNS rebinding. An Origin header must
    match the Host header.
    """
    host = request.headers.get(b"host").lower()
    name, _, port = host.rpartition(":")
    if (name if port.isdecimal() else host) not in LOOPBACK_HOSTS:
        raise StatusError(failure(403, "Forbidden", "the console is served only as 127.0.0.1 or localhost"))
    if request.headers.get(b"origin") not in ("", f"http://{host}"):
        raise StatusError(failure(403, "Forbidden", "the console does not accept cross-origin requests"))


def page_policy(style_nonce: str) -> str:
    """Return the Content-Security-Policy header for the web console's HTML page.

    It allows inline styles marked with ``style_nonce`` and ``data:`` images, which the page's code editor needs.
    """
    return (
        f"default-src 'none'; script-src 'self'; style-src 'self' 'nonce-{style_nonce}'; connect-src 'self'; "
        "img-src 'self' data:; font-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
        "require-trusted-types-for 'script'; trusted-types 'none'"
    )
