"""The Kubernetes IP address library: ``ip('127.0.0.1').isLoopback()``."""

from typing import Final

from crdkit.apimachinery.gocompat.netip import AddressError
from crdkit.cel.costs import fixed, traversal
from crdkit.cel.declarations import Library
from crdkit.cel.errors import EvaluationError, succeeds
from crdkit.cel.libraries.addresses import IP, Address, parse_address
from crdkit.cel.types import BOOL, INT, STRING

LIBRARY: Final = Library("kubernetes.net.ip")
LIBRARY.types.append(IP)
LIBRARY.equality(IP, fixed(1))


@LIBRARY.function("ip", (STRING,), IP, cost=traversal(0))
def ip(string: str) -> Address:
    """Parse an IP address, rejecting zones and IPv4-mapped addresses."""
    try:
        return parse_address(string)
    except AddressError as error:
        raise EvaluationError(str(error)) from error


@LIBRARY.function("ip.isCanonical", (STRING,), BOOL, cost=traversal(0, 0.2))
def is_canonical(string: str) -> bool:
    """Return whether an IP address has its canonical spelling: ``2001:db8::1`` does, but ``2001:DB8::1`` does not."""
    return str(ip(string)) == string


LIBRARY.function("isIP", (STRING,), BOOL, cost=traversal(0))(succeeds(parse_address, AddressError))
LIBRARY.member("isUnspecified", (IP,), BOOL)(Address.is_unspecified)
LIBRARY.member("isLoopback", (IP,), BOOL)(Address.is_loopback)
LIBRARY.member("isLinkLocalMulticast", (IP,), BOOL)(Address.is_link_local_multicast)
LIBRARY.member("isLinkLocalUnicast", (IP,), BOOL)(Address.is_link_local_unicast)
LIBRARY.member("isGlobalUnicast", (IP,), BOOL)(Address.is_global_unicast)
LIBRARY.member("family", (IP,), INT)(lambda address: address.family)
LIBRARY.function("string", (IP,), STRING)(str)
