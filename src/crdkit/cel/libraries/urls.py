"""The Kubernetes URL library: ``url('https://example.com/a?b=c').getHost() == 'example.com'``."""

from functools import cache, partial
from typing import ClassVar, Final, override

from crdkit.apimachinery.gocompat import net_url
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.validation.urls import host_checks
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.costs import CallSite, Cost, Interval, fixed, same_size, string_cost, traversal
from crdkit.cel.declarations import Library
from crdkit.cel.errors import EvaluationError, no_such_overload, succeeds
from crdkit.cel.limits import ELEMENT_BYTES, reserve
from crdkit.cel.types import BOOL, STRING, Type, list_of, map_of, object_type
from crdkit.cel.values import Opaque, Value

URL: Final = object_type("kubernetes.URL")


class UrlValue(Opaque):
    """A URL as a CEL value."""

    __slots__ = ("url",)
    cel_type: ClassVar[Type] = URL

    def __init__(self, url: net_url.Url) -> None:
        self.url = url

    @override
    def equals(self, other: Value) -> bool:
        if not isinstance(other, UrlValue):
            raise no_such_overload()
        return str(self.url) == str(other.url)

    def __str__(self) -> str:
        return str(self.url)


def _estimate_equality(site: CallSite) -> Interval:
    """Estimate the CEL cost of ``a == b`` for two URLs.

    As in kube-apiserver, it depends only on the length of ``b``.
    """
    high = site[1].computed.high if site[1].computed is not None else 1
    return Interval(1, string_cost(high))


def _escaped_size(site: CallSite) -> Interval:
    return site[0].size.times(Interval(1, len("%20")))


@cache
def library(kube: KubeVersion) -> Library:
    """Return the URL library, whose parsing rules and cost estimates depend on the Kubernetes version."""
    result = Library("kubernetes.urls")
    result.equality(URL, Cost(_estimate_equality, fixed(1).actual))
    checks = host_checks(kube)

    @result.function("url", (STRING,), URL, cost=traversal(0), size=same_size(0))
    def url(string: str) -> UrlValue:
        try:
            net_url.parse_request_uri(string, checks)
            return UrlValue(net_url.parse(string, checks))
        except net_url.UrlError as error:
            raise EvaluationError(f"URL parse error during conversion from string: {error}") from error

    parse = partial(net_url.parse_request_uri, checks=checks)
    result.function("isURL", (STRING,), BOOL)(succeeds(parse, net_url.UrlError))
    has_sizes = kube.has(Feature.CEL_REVISED_ESTIMATES)
    size = same_size(0) if has_sizes else None
    result.member("getScheme", (URL,), STRING, size=size)(lambda value: value.url.scheme)
    result.member("getHost", (URL,), STRING, size=size)(lambda value: value.url.host)
    result.member("getHostname", (URL,), STRING, size=size)(lambda value: value.url.hostname)
    result.member("getPort", (URL,), STRING, size=size)(lambda value: value.url.port)
    result.member("getQuery", (URL,), map_of(STRING, list_of(STRING)), size=size)(query)
    result.member("getEscapedPath", (URL,), STRING, size=_escaped_size if has_sizes else None)(escaped_path)
    return result


def escaped_path(value: UrlValue) -> str:
    """Return the percent-encoded path: ``url('https://a/b c').getEscapedPath() == '/b%20c'``."""
    path = value.url.escaped_path
    reserve(len(path))
    return path


def query(value: UrlValue) -> dict[str, list[str]]:
    """Return the query parameters: ``url('/a?b=c&b=d').getQuery() == {'b': ['c', 'd']}``."""
    reserve(len(str(value.url)) * ELEMENT_BYTES)
    return value.url.query_values()
