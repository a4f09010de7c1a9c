"""Validation of the IP addresses and ports in built-in kinds.

KEP-4858 defines how to treat ambiguous addresses, such as ``010.0.0.1``, which some programs read as octal.
"""

import re
from collections.abc import Iterator
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import Final

from crdkit.apimachinery.gocompat.lru import cache_short_strings
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError, field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apiserver.resources.builtin.checks import one_of
from crdkit.apiserver.resources.builtin.rules import Scope

_LEADING_ZEROS: Final = re.compile(r"(?<![0-9a-fA-F])0+(?=[0-9a-fA-F])")
_PORT_NAME: Final = re.compile(r"[-a-z0-9]+")
_LETTER: Final = re.compile(r"[a-z]")


@cache_short_strings
def _parse_strictly(string: str) -> IPv4Address | IPv6Address | None:
    try:
        return None if "%" in string else ip_address(string)
    except ValueError:
        return None


def parse_ip(string: str) -> IPv4Address | IPv6Address | None:
    """Parse an IP address leniently, or return None if it is invalid.

    Leading zeros are ignored, and an IPv4-mapped address such as ``::ffff:1.2.3.4`` is returned as IPv4.
    """
    address = _parse_strictly(_LEADING_ZEROS.sub("", string))
    return (address.ipv4_mapped or address) if isinstance(address, IPv6Address) else address


def validate_ip(string: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate an IP address as strictly as the emulated Kubernetes release does.

    Older releases accept ``010.0.0.1`` and ``::ffff:1.2.3.4``. Those with strict IP validation (KEP-4858) do not.
    """
    return _validate_ip(string, path, legacy=not scope.kube.has(Feature.STRICT_IP_VALIDATION))


def validate_canonical_ip(string: str, path: FieldPath, _scope: Scope) -> list[FieldError]:
    """Validate that a string is an IP address in canonical form, such as ``2001:db8::1``.

    Unlike `validate_ip`, this check is equally strict in all Kubernetes releases.
    """
    field_errors, canonical = list(_validate_ip(string, path, legacy=False)), str(parse_ip(string))
    if field_errors or canonical == string:
        return field_errors
    return [errors.invalid(path, string, f'must be in canonical form ("{canonical}")')]


def _validate_ip(string: str, path: FieldPath, *, legacy: bool) -> Iterator[FieldError]:
    if (address := parse_ip(string)) is None:
        yield errors.invalid(path, string, "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)")
    elif not legacy and (strict := _parse_strictly(string)) != address:
        yield errors.invalid(
            path, string, "must not be an IPv4-mapped IPv6 address" if strict else "must not have leading 0s"
        )


def ip_warnings(string: str, path: FieldPath) -> Iterator[str]:
    """Warn about a valid IP address that is not in canonical form."""
    address = parse_ip(string)
    if address != _parse_strictly(string):
        yield (
            field_warning(
                path,
                f'non-standard IP address "{string}" will be considered invalid in a future Kubernetes release: '
                f'use "{address}"',
            )
        )
    elif address and str(address) != string:
        yield field_warning(path, f'IPv6 address "{string}" should be in RFC 5952 canonical format ("{address}")')


def validate_port(port: int | str, path: FieldPath, _scope: Scope) -> list[FieldError]:
    """Validate a port number or an IANA service name."""
    if isinstance(port, int):
        return [] if 0 < port <= 65535 else [errors.invalid(path, port, "must be between 1 and 65535, inclusive")]
    return [errors.invalid(path, port, detail) for detail in _port_name_problems(port)]


@cache_short_strings
def _port_name_problems(port: str) -> tuple[str, ...]:
    problems = {
        "must be no more than 15 characters": len(port.encode()) > 15,
        "must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)": not _PORT_NAME.fullmatch(port),
        "must contain at least one letter (a-z)": not _LETTER.search(port),
        "must not contain consecutive hyphens": "--" in port,
        "must not begin or end with a hyphen": port != port.strip("-"),
    }
    return tuple(detail for detail, applies in problems.items() if applies)


PROTOCOL: Final = one_of("SCTP", "TCP", "UDP")
