"""Validation of the CIDR strings in built-in kinds.

KEP-4858 defines how to treat ambiguous ones, such as ``10.0.0.1/8``, which could mean a network or one host.
"""

import re
from collections.abc import Iterator
from ipaddress import IPv4Interface, IPv6Interface, ip_interface
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError, field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apiserver.resources.builtin.field_types.addresses import parse_ip
from crdkit.apiserver.resources.builtin.rules import Scope

_CIDR: Final = re.compile(r"([^/]+)/0*([0-9]{1,3})")
_MAPPED_PREFIX_LENGTH: Final = 96


def parse_cidr(string: str) -> IPv4Interface | IPv6Interface | None:
    """Parse a CIDR leniently, or return None if it is invalid.

    Leading zeros and bits beyond the prefix length are accepted. An IPv4-mapped CIDR such as ``::ffff:1.2.3.0/120``
    is returned as IPv4.
    """
    if not (match := _CIDR.fullmatch(string)) or (address := parse_ip(match[1])) is None:
        return None
    length = int(match[2])
    if ":" in string and ":" not in str(address):
        if length < _MAPPED_PREFIX_LENGTH:
            return IPv6Interface(f"::ffff:{address}/{length}")
        length -= _MAPPED_PREFIX_LENGTH
    return ip_interface(f"{address}/{length}") if length <= address.max_prefixlen else None


def _nonstandard_form(string: str, cidr: IPv4Interface | IPv6Interface) -> str | None:
    """Return an error message if a CIDR is written with leading zeros or an IPv4-mapped address, or else None.

    ``cidr`` is the result of parsing ``string`` leniently.
    """
    try:
        strict = ip_interface(string)
    except ValueError:
        strict = None
    if strict is None or not string.endswith(f"/{strict.network.prefixlen}"):
        return "must not have leading 0s in IP or prefix length"
    return None if strict.version == cidr.version else "must not have an IPv4-mapped IPv6 address"


def validate_cidr(string: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate a CIDR as strictly as the emulated Kubernetes release does.

    Older releases accept ``010.0.0.0/8``, ``10.0.0.1/8`` and ``::ffff:1.2.3.0/120``. Those with strict IP validation
    (KEP-4858) do not.
    """
    return _validate_cidr(string, path, legacy=not scope.kube.has(Feature.STRICT_IP_VALIDATION))


def validate_canonical_cidr(string: str, path: FieldPath, _scope: Scope) -> list[FieldError]:
    """Validate that a string is a CIDR in canonical form, such as ``2001:db8::/64``.

    Unlike `validate_cidr`, this check is equally strict in all Kubernetes releases.
    """
    field_errors, canonical = list(_validate_cidr(string, path, legacy=False)), str(parse_cidr(string))
    if field_errors or canonical == string:
        return field_errors
    return [errors.invalid(path, string, f'must be in canonical form ("{canonical}")')]


def _validate_cidr(string: str, path: FieldPath, *, legacy: bool) -> Iterator[FieldError]:
    if (cidr := parse_cidr(string)) is None:
        yield errors.invalid(path, string, "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)")
    elif not legacy:
        if detail := _nonstandard_form(string, cidr):
            yield errors.invalid(path, string, detail)
        elif cidr.ip != cidr.network[0]:
            yield errors.invalid(path, string, "must not have bits set beyond the prefix length")


def cidr_warnings(string: str, path: FieldPath) -> Iterator[str]:
    """Warn about a CIDR that has host bits set (``10.0.0.1/8``) or a nonstandard spelling (``010.0.0.0/8``)."""
    if (cidr := parse_cidr(string)) is None:
        return
    if has_host_bits := cidr.ip != cidr.network[0]:
        host = f"{cidr.ip}/{cidr.max_prefixlen}"
        yield field_warning(
            path, f'CIDR value "{string}" is ambiguous in this context (should be "{cidr.network}" or "{host}"?)'
        )
    if _nonstandard_form(string, cidr):
        yield (
            field_warning(
                path,
                f'non-standard CIDR value "{string}" will be considered invalid in a future Kubernetes release: '
                f'use "{cidr.network}"',
            )
        )
    elif not has_host_bits and str(cidr) != string:
        yield field_warning(path, f'IPv6 CIDR value "{string}" should be in RFC 5952 canonical format ("{cidr}")')
