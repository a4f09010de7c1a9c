"""The IP address and network values that CEL's ``ip()`` and ``cidr()`` return. They behave like Go's net/netip."""

import ipaddress
from typing import ClassVar, Final, override

from crdkit.apimachinery.gocompat import netip
from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.gocompat.netip import AddressError
from crdkit.cel.errors import no_such_overload
from crdkit.cel.types import Type, opaque
from crdkit.cel.values import Opaque, Value

IP: Final = opaque("net.IP")
CIDR: Final = opaque("net.CIDR")

_V4_BITS: Final = 32


class Address(Opaque):
    """An IP address in CEL. ``number`` is the address as an integer, and ``bits`` is 32 for IPv4 or 128 for IPv6."""

    __slots__ = ("bits", "number")
    cel_type: ClassVar[Type] = IP

    def __init__(self, number: int, bits: int) -> None:
        self.number = number
        self.bits = bits

    @override
    def equals(self, other: Value) -> bool:
        if not isinstance(other, Address):
            raise no_such_overload()
        return self.number == other.number and self.bits == other.bits

    @override
    def size(self) -> int:
        return self.bits // 8

    @property
    def family(self) -> int:
        """The IP version: 4 or 6."""
        return 4 if self.bits == _V4_BITS else 6

    def is_unspecified(self) -> bool:
        """Return whether the address is ``0.0.0.0`` or ``::``."""
        return not self.number

    def is_loopback(self) -> bool:
        """Return whether the address is in ``127.0.0.0/8`` or is ``::1``."""
        return self._has_prefix(0x7F, 8) if self.family == 4 else self.number == 1

    def is_multicast(self) -> bool:
        """Return whether the address is in ``224.0.0.0/4`` or ``ff00::/8``."""
        return self._has_prefix(0xE, 4) if self.family == 4 else self._has_prefix(0xFF, 8)

    def is_link_local_multicast(self) -> bool:
        """Return whether the address is in ``224.0.0.0/24`` or ``ffX2::/16``, where X is any hexadecimal digit."""
        return self._has_prefix(0xE00000, 24) if self.family == 4 else self.number >> 112 & 0xFF0F == 0xFF02

    def is_link_local_unicast(self) -> bool:
        """Return whether the address is in ``169.254.0.0/16`` or ``fe80::/10``."""
        return self._has_prefix(0xA9FE, 16) if self.family == 4 else self._has_prefix(0xFE80 >> 6, 10)

    def is_global_unicast(self) -> bool:
        """Return whether the address is a global unicast address, which includes private addresses."""
        broadcast = self.family == 4 and self.number == 0xFFFFFFFF
        return not (
            self.is_unspecified()
            or broadcast
            or self.is_loopback()
            or self.is_multicast()
            or self.is_link_local_unicast()
        )

    def is_mapped(self) -> bool:
        """Return whether this is an IPv4-mapped IPv6 address such as ``::ffff:1.2.3.4``."""
        return self.family == 6 and self.number >> 32 == 0xFFFF

    def _has_prefix(self, prefix: int, length: int) -> bool:
        return self.number >> (self.bits - length) == prefix

    def __str__(self) -> str:
        return str(ipaddress.IPv4Address(self.number) if self.family == 4 else ipaddress.IPv6Address(self.number))


class Network(Opaque):
    """The value of CEL's ``cidr('10.1.2.3/8')``. The address is kept as written, not reduced to ``10.0.0.0``."""

    __slots__ = ("address", "length")
    cel_type: ClassVar[Type] = CIDR

    def __init__(self, address: Address, length: int) -> None:
        self.address = address
        self.length = length

    @override
    def equals(self, other: Value) -> bool:
        if not isinstance(other, Network):
            raise no_such_overload()
        return self.length == other.length and self.address.equals(other.address)

    @override
    def size(self) -> int:
        return -(-self.length // 8)

    def contains(self, address: Address) -> bool:
        """Return whether an address lies in this network."""
        shift = self.address.bits - self.length
        return self.address.bits == address.bits and self.address.number >> shift == address.number >> shift

    def contains_network(self, other: Network) -> bool:
        """Return whether another network lies entirely in this one."""
        return self.length <= other.length and self.contains(other.address)

    def masked(self) -> Network:
        """Return the network with its host bits cleared."""
        shift = self.address.bits - self.length
        return Network(Address(self.address.number >> shift << shift, self.address.bits), self.length)

    def __str__(self) -> str:
        return f"{self.address}/{self.length}"


def parse_address(string: str) -> Address:
    """Parse an IP address for CEL. Raises `AddressError` if it is invalid.

    An address with a zone (``fe80::1%eth0``) and an IPv4-mapped address (``::ffff:1.2.3.4``) count as invalid.
    """
    try:
        number, bits, zone = netip.parse_address(string)
    except AddressError as error:
        raise AddressError(f"IP Address {quote(string)} parse error during conversion from string: {error}") from error
    if zone:
        raise AddressError(f"IP address {quote(string)} with zone value is not allowed")
    return _reject_mapped(Address(number, bits), string)


def parse_network(string: str) -> Network:
    """Parse a CIDR such as ``10.0.0.0/8``. Raises `AddressError` if it is invalid."""
    try:
        (number, bits, _), length = netip.parse_prefix(string)
    except AddressError as error:
        raise AddressError(f"network address parse error during conversion from string: {error}") from error
    return Network(_reject_mapped(Address(number, bits), string), length)


def _reject_mapped(address: Address, string: str) -> Address:
    if address.is_mapped():
        raise AddressError(f"IPv4-mapped IPv6 address {quote(string)} is not allowed")
    return address
