"""IP address and prefix parsing with the error messages of Go's net/netip."""

from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat.fmt import quote

_V4_BITS: Final = 32
_V6_BITS: Final = 128
_GROUPS: Final = 8
_DIGITS: Final = frozenset("0123456789")
_HEX_DIGITS: Final = frozenset("0123456789abcdefABCDEF")


class AddressError(ValueError):
    """Raised for a string that is not an IP address or CIDR, with the message that Go gives for it."""


class ParsedAddress(NamedTuple):
    """An IP address as an integer of 32 or 128 bits, with its IPv6 zone, if any."""

    number: int
    bits: int
    zone: str


def parse_prefix(string: str) -> tuple[ParsedAddress, int]:
    """Parse a CIDR such as ``10.0.0.1/8`` into its unmasked address and prefix length. Raises `AddressError`."""
    try:
        return _parse_prefix(string)
    except AddressError as error:
        raise AddressError(f"netip.ParsePrefix({quote(string)}): {error}") from error


def _parse_prefix(string: str) -> tuple[ParsedAddress, int]:
    head, slash, length = string.rpartition("/")
    if not slash:
        raise AddressError("no '/'")
    address = parse_address(head)
    if address.zone:
        raise AddressError("IPv6 zones cannot be present in a prefix")
    if not length or not _DIGITS.issuperset(length) or (len(length) > 1 and length[0] == "0") or len(length) > 18:
        raise AddressError(f"bad bits after slash: {quote(length)}")
    if int(length) > address.bits:
        raise AddressError("prefix length out of range")
    return address, int(length)


def _error(string: str, reason: str, at: str = "") -> AddressError:
    location = f" (at {quote(at)})" if at else ""
    return AddressError(f"ParseAddr({quote(string)}): {reason}{location}")


def parse_address(string: str) -> ParsedAddress:
    """Parse an IPv4 or IPv6 address. Raises `AddressError` with Go's message if it is invalid."""
    first = next((char for char in string if char in ".:%"), "")
    if first == ".":
        return ParsedAddress(_parse_ipv4(string, string), _V4_BITS, "")
    if first == ":":
        address, percent, zone = string.partition("%")
        if percent and not zone:
            raise _error(string, "zone must be a non-empty string")
        return ParsedAddress(_parse_ipv6(string, address), _V6_BITS, zone)
    raise _error(string, "missing IPv6 address" if first else "unable to parse IP")


def _parse_ipv4(string: str, part: str) -> int:
    """Convert the IPv4 address ``part`` to an integer. ``string`` is the whole input, for error messages."""
    number = value = digits = dots = 0
    for index, char in enumerate(part):
        if char in _DIGITS:
            if digits == 1 and not value:
                raise _error(string, "IPv4 field has octet with leading zero")
            value = value * 10 + int(char)
            digits += 1
            if value > 255:
                raise _error(string, "IPv4 field has value >255")
        elif char == ".":
            if not digits or index == len(part) - 1:
                raise _error(string, "IPv4 field must have at least one digit", part[index:])
            if dots == 3:
                raise _error(string, "IPv4 address too long")
            number, value, digits, dots = number << 8 | value, 0, 0, dots + 1
        else:
            raise _error(string, "unexpected character", part[index:])
    if dots < 3:
        raise _error(string, "IPv4 address too short")
    return number << 8 | value


def _parse_ipv6(string: str, rest: str) -> int:
    """Convert the IPv6 address ``rest`` to an integer. ``string`` is the whole input, for error messages."""
    groups: list[int] = []
    ellipsis = -1
    if rest.startswith("::"):
        ellipsis, rest = 0, rest[2:]
    while rest and len(groups) < _GROUPS:
        size = _group_size(string, rest)
        if rest[size : size + 1] == ".":
            groups += _parse_embedded_ipv4(string, rest, len(groups), ellipsis)
            rest = ""
            break
        groups.append(int(rest[:size], 16))
        rest = rest[size:]
        if not rest:
            break
        if rest[0] != ":":
            raise _error(string, "unexpected character, want colon", rest)
        if len(rest) == 1:
            raise _error(string, "colon must be followed by more characters", rest)
        rest = rest[1:]
        if rest[0] == ":":
            if ellipsis >= 0:
                raise _error(string, "multiple :: in address", rest)
            ellipsis, rest = len(groups), rest[1:]
    if rest:
        raise _error(string, "trailing garbage after address", rest)
    return _join_groups(string, groups, ellipsis)


def _group_size(string: str, rest: str) -> int:
    size = 0
    while rest[size : size + 1] in _HEX_DIGITS:
        size += 1
        if size > 4:
            raise _error(string, "each group must have 4 or less digits", rest)
    if not size:
        raise _error(string, "each colon-separated field must have at least one digit", rest)
    return size


def _parse_embedded_ipv4(string: str, rest: str, group_count: int, ellipsis: int) -> list[int]:
    """Parse the IPv4 address that ends an IPv6 address, as in ``::ffff:1.2.3.4``, into two 16-bit groups.

    ``rest`` is the IPv4 part of ``string``. ``group_count`` groups precede it, and ``ellipsis`` is the position of
    ``::`` among them, or -1.
    """
    if ellipsis < 0 and group_count != _GROUPS - 2:
        raise _error(string, "embedded IPv4 address must replace the final 2 fields of the address", rest)
    if group_count > _GROUPS - 2:
        raise _error(string, "too many hex fields to fit an embedded IPv4 at the end of the address", rest)
    return list(divmod(_parse_ipv4(string, rest), 0x10000))


def _join_groups(string: str, groups: list[int], ellipsis: int) -> int:
    missing = _GROUPS - len(groups)
    if missing and ellipsis < 0:
        raise _error(string, "address string too short")
    if not missing and ellipsis >= 0:
        raise _error(string, "the :: must expand to at least one field of zeros")
    groups[max(ellipsis, 0) : max(ellipsis, 0)] = [0] * missing
    number = 0
    for group in groups:
        number = number << 16 | group
    return number
