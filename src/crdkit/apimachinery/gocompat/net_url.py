"""URL parsing and formatting with the behaviour and error messages of Go's net/url."""

import re
from dataclasses import dataclass
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import fmt, netip
from crdkit.apimachinery.gocompat.json import decode_utf8

_MAX_PARAMETERS: Final = 10_000
"""Go ignores a query that has more parameters."""

_UNRESERVED: Final = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.~"
_IN_HOST: Final = frozenset((_UNRESERVED + "!$&'()*+,;=:[]<>\"").encode())
_IN_PATH: Final = frozenset((_UNRESERVED + "$&+,/:;=@").encode())
_IN_FRAGMENT: Final = frozenset((_UNRESERVED + "$&+,/:;=?@!()*").encode())
_IN_USER: Final = frozenset((_UNRESERVED + "$&+,;=").encode())
_VALID_WHEN_ESCAPED: Final = frozenset(b"!$&'()*+,;=:@[]%")
"""The additional characters that are valid in an already escaped path or fragment."""

_SCHEME: Final = re.compile(r"([A-Za-z][A-Za-z0-9+.-]*):")
_PORT: Final = re.compile(r"(?::[0-9]*)?\Z", re.ASCII)
_USER: Final = re.compile(r"[A-Za-z0-9\-._:~!$&'()*+,;=%@]*\Z", re.ASCII)
_ESCAPE: Final = re.compile(rb"%([0-9A-Fa-f]{2})")
_BAD_ESCAPE: Final = re.compile(r"%(?![0-9A-Fa-f]{2})")
_BAD_IN_HOST: Final = re.compile(r"(%(?:(?![0-9A-Fa-f]{2})|(?=[0-7][0-9A-Fa-f])(?!25)))|[\x00-\x20#/?@\\^`{|}\x7f]")
_BAD_IN_ZONE: Final = re.compile(
    r"(%(?:(?![0-9A-Fa-f]{2})|(?:0.|1.|2[3fF]|3[fF]|40|5[cCeE]|60|7[bBcCdDfF]|[89a-fA-F].)))|[\x00-\x20#/?@\\^`{|}\x7f]"
)


class UrlError(ValueError):
    """Raised for an invalid URL, with Go's message, such as ``parse "://x": missing protocol scheme``."""


class HostChecks(NamedTuple):
    """The checks of a URL's host that only newer Go releases make."""

    colons: bool
    """Whether to reject extra colons, as in ``http://a:b:80``."""
    brackets: bool
    """Whether to reject brackets around anything but an IPv6 address, as in ``http://[example.com]``."""
    colons_only_in_http: bool = False
    """Whether ``colons`` applies only to http and https, instead of to all schemes but those of PostgreSQL."""


STRICT: Final = HostChecks(colons=True, brackets=True)
LENIENT: Final = HostChecks(colons=False, brackets=False)


@dataclass(frozen=True, slots=True)
class Url:
    """The components of a URL as written, except that the scheme is lower case and the host is unescaped.

    ``user`` is None if there is no ``@``, and ``query`` if there is no ``?``. ``opaque`` is the rest of a URL that
    has no slash after its scheme, such as ``mailto:me``. ``hostless`` is true if the path directly follows the
    scheme, as in ``file:/etc``.
    """

    scheme: str = ""
    opaque: str = ""
    user: str | None = None
    host: str = ""
    path: str = ""
    query: str | None = None
    fragment: str = ""
    hostless: bool = False

    @property
    def hostname(self) -> str:
        """The host without its port or IPv6 brackets: ``[::1]:443`` gives ``::1``."""
        return self._host_and_port()[0]

    @property
    def port(self) -> str:
        """The port, or an empty string."""
        return self._host_and_port()[1]

    def _host_and_port(self) -> tuple[str, str]:
        name, colon, port = self.host.rpartition(":")
        if not colon or not _PORT.match(colon + port):
            name, port = self.host, ""
        bracketed = name.startswith("[") and name.endswith("]")
        return (name[1:-1] if bracketed else name), port

    @property
    def escaped_path(self) -> str:
        """The URL's path, percent-encoded: ``/a b`` gives ``/a%20b``. A path that is already encoded is unchanged."""
        return "*" if self.path == "*" else _escaped(self.path, _IN_PATH)

    def query_values(self) -> dict[str, list[str]]:
        """Return the values of each query parameter, skipping pairs with an invalid escape or a semicolon."""
        values: dict[str, list[str]] = {}
        parts = (self.query or "").split("&")
        if len(parts) > _MAX_PARAMETERS:
            return values
        for part in parts:
            if part and ";" not in part and not _BAD_ESCAPE.search(part):
                key, _, value = part.replace("+", " ").partition("=")
                values.setdefault(decode_utf8(_unescaped(key)), []).append(decode_utf8(_unescaped(value)))
        return values

    def __str__(self) -> str:
        before = f"{self.scheme}:" if self.scheme else ""
        after = "" if self.query is None else f"?{self.query}"
        if self.fragment:
            after += f"#{_escaped(self.fragment, _IN_FRAGMENT)}"
        return before + (self.opaque or self._authority_and_path(bare=not before)) + after

    def _authority_and_path(self, *, bare: bool) -> str:
        path = self.escaped_path
        if self.host or self.user is not None or (self.scheme and path and not self.hostless):
            user = "" if self.user is None else f"{_format_user(self.user)}@"
            slash = "/" if self.host and path and path[0] != "/" else ""
            return f"//{user}{_escape(self.host.encode('utf-8', 'surrogateescape'), _IN_HOST)}{slash}{path}"
        return f"./{path}" if bare and ":" in path.partition("/")[0] else path


def parse(raw_url: str, checks: HostChecks = STRICT) -> Url:
    """Split a URL into its components as Go's url.Parse does. Raises `UrlError`."""
    before, _, fragment = raw_url.partition("#")
    url = _parse(before, checks, request=False)
    _check_escapes(raw_url, fragment)
    return Url(url.scheme, url.opaque, url.user, url.host, url.path, url.query, fragment, url.hostless)


def parse_request_uri(raw_url: str, checks: HostChecks = STRICT) -> Url:
    """Parse the target of an HTTP request, which must be an absolute URL or start with ``/``. Raises `UrlError`.

    As in Go's url.ParseRequestURI, ``#`` does not start a fragment.
    """
    return _parse(raw_url, checks, request=True)


def _error(raw_url: str, reason: str) -> UrlError:
    return UrlError(f"parse {fmt.quote(raw_url)}: {reason}")


def _parse(raw_url: str, checks: HostChecks, *, request: bool) -> Url:
    if any(char < " " or char == "\x7f" for char in raw_url):
        raise _error(raw_url, "net/url: invalid control character in URL")
    if not raw_url and request:
        raise _error(raw_url, "empty url")
    if raw_url == "*":
        return Url(path="*")
    if raw_url.startswith(":"):
        raise _error(raw_url, "missing protocol scheme")
    match = _SCHEME.match(raw_url)
    scheme = match[1].lower() if match else ""
    rest, mark, query = (raw_url[match.end() :] if match else raw_url).partition("?")
    raw_query = query if mark else None
    if not rest.startswith("/"):
        if scheme:
            return Url(scheme, opaque=rest, query=raw_query)
        if request:
            raise _error(raw_url, "invalid URI for request")
        if ":" in rest.partition("/")[0]:
            raise _error(raw_url, "first path segment in URL cannot contain colon")
    user, host = None, ""
    has_authority = rest.startswith("//") and bool(scheme or (not request and not rest.startswith("///")))
    if has_authority:
        authority, slash, path = rest[2:].partition("/")
        user, at, host = authority.rpartition("@")
        host = _parse_host(raw_url, scheme, host, checks)
        user = _checked_user(raw_url, user) if at else None
        rest = slash + path
    _check_escapes(raw_url, rest)
    return Url(scheme, "", user, host, rest, raw_query, hostless=bool(scheme) and not has_authority)


def _check_escapes(raw_url: str, part: str) -> None:
    if match := _BAD_ESCAPE.search(part):
        raise _error(raw_url, f"invalid URL escape {fmt.quote(part[match.start() : match.start() + 3])}")


def _checked_user(raw_url: str, user: str) -> str:
    if not _USER.match(user):
        raise _error(raw_url, "net/url: invalid userinfo")
    _check_escapes(raw_url, user)
    return user


def _parse_host(raw_url: str, scheme: str, host: str, checks: HostChecks) -> str:
    """Validate the ``host[:port]`` part of a URL and return it with percent escapes decoded.

    ``raw_url`` is the whole URL, for error messages.
    """
    if host.startswith("[") or (checks.brackets and "[" in host):
        return _parse_ip_literal(raw_url, host, checks)
    is_exempt = scheme not in ("http", "https") if checks.colons_only_in_http else scheme in ("postgres", "postgresql")
    allows_colons = is_exempt or not checks.colons
    colon = host.rfind(":") if allows_colons else host.find(":")
    if colon >= 0:
        _check_port(raw_url, host[colon:])
    return _unescaped_host(raw_url, host, _BAD_IN_HOST)


def _parse_ip_literal(raw_url: str, host: str, checks: HostChecks) -> str:
    """Validate a bracketed IPv6 address with an optional port, and return it unescaped."""
    inside, bracket, port = host.rpartition("]")
    if not bracket:
        raise _error(raw_url, "missing ']' in host")
    _check_port(raw_url, port)
    before, _, address = inside.rpartition("[")
    address, percent, zone = address.partition("%25")
    name = _unescaped_host(raw_url, address, _BAD_IN_HOST) + _unescaped_host(raw_url, percent + zone, _BAD_IN_ZONE)
    if not checks.brackets:
        return f"{_unescaped_host(raw_url, before, _BAD_IN_HOST)}[{name}]{port}"
    try:
        parsed = netip.parse_address(name)
    except netip.AddressError as error:
        raise _error(raw_url, f"invalid host: {error}") from error
    if before or parsed.bits == 32:
        raise _error(raw_url, "invalid IP-literal")
    return f"[{name}]{port}"


def _check_port(raw_url: str, port: str) -> None:
    if not _PORT.match(port):
        raise _error(raw_url, f"invalid port {fmt.quote(port)} after host")


def _unescaped_host(raw_url: str, part: str, bad: re.Pattern[str]) -> str:
    if match := bad.search(part):
        if match[1]:
            raise _error(raw_url, f"invalid URL escape {fmt.quote(part[match.start() : match.start() + 3])}")
        raise _error(raw_url, f"invalid character {fmt.quote(match.group())} in host name")
    return _unescaped(part).decode("utf-8", "surrogateescape")


def _unescaped(part: str) -> bytes:
    encoded = part.encode("utf-8", "surrogatepass")
    return _ESCAPE.sub(lambda match: bytes((int(match[1], 16),)), encoded)


def _escape(encoded: bytes, safe: frozenset[int]) -> str:
    return "".join(chr(byte) if byte in safe else f"%{byte:02X}" for byte in encoded)


def _escaped(part: str, safe: frozenset[int]) -> str:
    encoded = part.encode("utf-8", "surrogatepass")
    if all(byte in safe or byte in _VALID_WHEN_ESCAPED for byte in encoded):
        return part
    return _escape(_unescaped(part), safe)


def _format_user(user: str) -> str:
    name, colon, password = user.partition(":")
    return _escape(_unescaped(name), _IN_USER) + colon + _escape(_unescaped(password), _IN_USER)
