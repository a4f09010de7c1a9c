"""Validation of URLs, whose rules depend on the Go release with which kube-apiserver was built."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.gocompat import net_url
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.version import KubeVersion

_FORMAT_HINT: Final = "; desired format: https://host[/path]"


def host_checks(kube: KubeVersion) -> net_url.HostChecks:
    """Return the checks that a Kubernetes release makes on the host when it parses a URL."""
    return net_url.HostChecks(
        colons=kube.has(Feature.STRICT_URL_PORTS),
        brackets=kube.has(Feature.STRICT_URL_BRACKETS),
        colons_only_in_http=kube.has(Feature.STRICT_PORTS_ONLY_FOR_HTTP),
    )


def check_webhook_url(raw_url: str, field_path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Yield errors unless a webhook URL has the form ``https://host[/path]``."""
    try:
        url = net_url.parse(raw_url, host_checks(kube))
    except net_url.UrlError as error:
        yield errors.required(field_path, f"url must be a valid URL: {error}{_FORMAT_HINT}")
        return
    if url.scheme != "https":
        yield errors.invalid(field_path, url.scheme, f"'https' is the only allowed URL scheme{_FORMAT_HINT}")
    if not url.host:
        yield errors.invalid(field_path, url.host, f"host must be specified{_FORMAT_HINT}")
    if url.user is not None:
        yield errors.invalid(field_path, url.user, "user information is not permitted in the URL")
    if url.fragment:
        yield errors.invalid(field_path, url.fragment, "fragments are not permitted in the URL")
    if url.query:
        yield errors.invalid(field_path, url.query, "query parameters are not permitted in the URL")
