"""The network address formats: ipv4, ipv6, cidr, mac and uri.

The ipv4 and cidr formats use Kubernetes' "sloppy" parser, which allows leading zeros as Go did before 1.17.
"""

import re
from typing import Final

from crdkit.apimachinery.gocompat import net_url
from crdkit.apimachinery.gocompat.numeric import parse_decimal

_HEX_DIGITS: Final = re.compile(r"[0-9a-fA-F]++")
_MAC_SIZES: Final = (6, 8, 20)
_MAC: Final = re.compile(
    "|".join(
        rf"[0-9a-fA-F]{{{digits}}}(?:{separator}[0-9a-fA-F]{{{digits}}}){{{size * 2 // digits - 1}}}"
        for size in _MAC_SIZES
        for digits, separator in ((2, ":"), (2, "-"), (4, r"\."))
    )
)


def is_ipv4(string: str) -> bool:
    """Return whether a string is an IPv4 address, or an IPv6 address that ends in one, such as ``::1.2.3.4``."""
    return "." in string and (_is_v4(string, sloppy=True) or _is_v6(string, sloppy=True))


def is_ipv6(string: str) -> bool:
    """Return whether a string is an IPv6 address without a zone suffix such as ``%eth0``."""
    return _is_v6(string, sloppy=False)


def is_cidr(string: str) -> bool:
    """Return whether a string is an IP address and a prefix length, such as ``10.0.0.1/8``. Host bits may be set."""
    address, _, length = string.partition("/")
    if _is_v4(address, sloppy=True):
        return _is_decimal(length, maximum=32)
    return _is_v6(address, sloppy=True) and _is_decimal(length, maximum=128)


def is_mac(string: str) -> bool:
    """Return whether a string is a MAC address of 6, 8 or 20 bytes.

    It may be written as ``00:00:5e:00:53:01``, ``00-00-5e-00-53-01`` or ``0000.5e00.5301``.
    """
    return _MAC.fullmatch(string) is not None


def is_mac_with_optional_separators(string: str) -> bool:
    """Return whether a string is a MAC address as for `is_mac`, or one without separators, such as ``00005e005301``."""
    return is_mac(string) or (len(string) / 2 in _MAC_SIZES and _HEX_DIGITS.fullmatch(string) is not None)


def is_request_uri(string: str, checks: net_url.HostChecks = net_url.STRICT) -> bool:
    """Return whether a string is an absolute URI (``https://a/b``) or path (``/b``), as ParseRequestURI requires."""
    try:
        net_url.parse_request_uri(string, checks)
    except net_url.UrlError:
        return False
    return True


def _is_decimal(string: str, *, maximum: int) -> bool:
    return string.isascii() and string.isdigit() and parse_decimal(string) <= maximum


def _is_v4(string: str, *, sloppy: bool) -> bool:
    octets = string.split(".", 4)
    return len(octets) == 4 and all(
        _is_decimal(octet, maximum=255) and (sloppy or octet == "0" or octet[0] != "0") for octet in octets
    )


def _is_v6(string: str, *, sloppy: bool) -> bool:
    """Return whether a string is an IPv6 address. ``sloppy`` allows extra leading zeros, as Go did before 1.17."""
    head, ellipsis, tail = string.partition("::")
    groups = [group for part in (head, tail) if part for group in part.split(":", 8)]
    count = len(groups)
    if groups and "." in groups[-1]:
        if (ellipsis and not tail) or not _is_v4(groups.pop(), sloppy=sloppy):
            return False
        count += 1
    return (count < 8 if ellipsis else count == 8) and all(
        _HEX_DIGITS.fullmatch(group) and len(group.lstrip("0") if sloppy else group) <= 4 for group in groups
    )
