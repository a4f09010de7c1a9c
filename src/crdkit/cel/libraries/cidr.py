"""The Kubernetes CIDR library: ``cidr('10.0.0.0/8').containsIP('10.1.2.3')``."""

from collections.abc import Callable, Sequence
from typing import Final

from crdkit.apimachinery.gocompat.netip import AddressError
from crdkit.cel.costs import CallSite, Cost, Interval, fixed, string_cost, traversal
from crdkit.cel.declarations import Library
from crdkit.cel.errors import EvaluationError, no_such_overload, succeeds
from crdkit.cel.libraries.addresses import CIDR, IP, Network, parse_address, parse_network
from crdkit.cel.types import BOOL, INT, STRING
from crdkit.cel.values import Value, size_of

LIBRARY: Final = Library("kubernetes.net.cidr")
LIBRARY.types += (CIDR, IP)
LIBRARY.equality(CIDR, fixed(1))

_ADDRESS_BYTES: Final = Interval(4, 16)
"""The estimated size of an address. The actual cost uses the bytes that the prefix covers."""


def _comparison(size: int) -> int:
    return string_cost(2 * size)


def _masked_comparison(size: int) -> int:
    return _comparison(size) + string_cost(size) + 1


def _contains_cost(rule: Callable[[int], int], *, parsed: bool) -> Cost:
    """Return the cost formula for CEL's ``containsIP`` or ``containsCIDR``.

    ``rule`` computes the cost of the comparison from the network prefix's length in bytes. Set ``parsed`` if the
    argument is a string, as in ``containsIP('10.0.0.1')``, to add the cost of parsing it.
    """
    bytes_cost = Interval(rule(_ADDRESS_BYTES.low), rule(_ADDRESS_BYTES.high))

    def estimate(site: CallSite) -> Interval:
        return bytes_cost.plus(site[1].size.scaled(0.1)) if parsed else bytes_cost

    def actual(arguments: Sequence[Value], _result: Value) -> int:
        return rule(size_of(arguments[0])) + (string_cost(size_of(arguments[1])) if parsed else 0)

    return Cost(estimate, actual)


@LIBRARY.function("cidr", (STRING,), CIDR, cost=traversal(0))
def cidr(string: str) -> Network:
    """Implement CEL's ``cidr()``: parse a string such as ``10.0.0.1/8`` without clearing its host bits."""
    try:
        return parse_network(string)
    except AddressError as error:
        raise EvaluationError(f"network address parse error during conversion from string: {error}") from error


@LIBRARY.member("containsIP", (CIDR, STRING), BOOL, cost=_contains_cost(_comparison, parsed=True))
def contains_ip_string(network: Network, string: str) -> bool:
    """Implement CEL's ``containsIP`` for an address given as a string.

    As in kube-apiserver, a malformed address raises a "no such overload" error.
    """
    try:
        return network.contains(parse_address(string))
    except AddressError as error:
        raise no_such_overload() from error


LIBRARY.member("containsIP", (CIDR, IP), BOOL, cost=_contains_cost(_comparison, parsed=False))(Network.contains)


@LIBRARY.member("containsCIDR", (CIDR, STRING), BOOL, cost=_contains_cost(_masked_comparison, parsed=True))
def contains_cidr_string(network: Network, string: str) -> bool:
    """Implement CEL's ``containsCIDR`` for a string: ``cidr('10.0.0.0/8').containsCIDR('10.1.0.0/16')`` is true."""
    return network.contains_network(cidr(string))


LIBRARY.member("containsCIDR", (CIDR, CIDR), BOOL, cost=_contains_cost(_masked_comparison, parsed=False))(
    Network.contains_network
)


LIBRARY.function("isCIDR", (STRING,), BOOL, cost=traversal(0))(succeeds(parse_network, AddressError))
LIBRARY.member("masked", (CIDR,), CIDR)(Network.masked)
LIBRARY.member("ip", (CIDR,), IP)(lambda network: network.address)
LIBRARY.member("prefixLength", (CIDR,), INT)(lambda network: network.length)
LIBRARY.function("string", (CIDR,), STRING)(str)

IS_MASK: Final = Library("kubernetes.net.cidr.isMask")
IS_MASK.member("isMask", (CIDR,), BOOL)(lambda network: network.equals(network.masked()))
