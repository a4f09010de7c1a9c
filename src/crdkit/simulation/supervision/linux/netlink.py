"""Configures the interfaces, addresses and routes of a network namespace, as the ``ip`` command does.

See rtnetlink(7).
"""

import os
import socket
import struct
import sys
from typing import Final

assert sys.platform == "linux"

LOOPBACK_INDEX: Final = 1
POD_INDEX: Final = 2
"""The index of a pod's interface ``eth0``."""

_RTM_NEWLINK: Final = 16
_RTM_NEWADDR: Final = 20
_RTM_NEWROUTE: Final = 24
_NLM_F_REQUEST_ACK: Final = 0x5
_NLM_F_REPLACE: Final = 0x100
_NLM_F_CREATE: Final = 0x400

_IFF_UP: Final = 1
_IFLA_IFNAME: Final = 3
_IFLA_LINKINFO: Final = 18
_IFLA_AF_SPEC: Final = 26
_IFLA_NET_NS_FD: Final = 28
_IFLA_INFO_KIND: Final = 1
_IFLA_INFO_DATA: Final = 2
_IFLA_INET_CONF: Final = 1
_IPV4_DEVCONF_FORWARDING: Final = 1
_VETH_INFO_PEER: Final = 1
_IFA_LOCAL: Final = 2

_RTA_DST: Final = 1
_RTA_OIF: Final = 4
_RTA_GATEWAY: Final = 5
_RT_TABLE_MAIN: Final = 254
_RT_TABLE_LOCAL: Final = 255
_RT_SCOPE_UNIVERSE: Final = 0
_RT_SCOPE_LINK: Final = 253
_RT_SCOPE_HOST: Final = 254
_RTN_UNICAST: Final = 1
_RTN_LOCAL: Final = 2
_RTNH_F_ONLINK: Final = 4
_RTPROT_STATIC: Final = 4


def set_up(index: int) -> None:
    """Bring an interface up. Raises `OSError`, as all functions here do."""
    _request(_RTM_NEWLINK, _link(index, _IFF_UP))


def add_address(index: int, address: str) -> None:
    """Give an interface an IPv4 address, without a subnet."""
    header = struct.pack("BBBBI", socket.AF_INET, 32, 0, _RT_SCOPE_UNIVERSE, index)
    _request(_RTM_NEWADDR, header + _attribute(_IFA_LOCAL, socket.inet_aton(address)), _NLM_F_CREATE | _NLM_F_REPLACE)


def add_pod_link(index: int, pod_network: int) -> None:
    """Create a virtual Ethernet link from a new interface to ``eth0`` in the network with an open descriptor.

    Packets that arrive from the pod are forwarded.
    """
    peer = _link(POD_INDEX) + _attribute(_IFLA_IFNAME, b"eth0\0") + _number(_IFLA_NET_NS_FD, pod_network)
    kind = _attribute(_IFLA_INFO_KIND, b"veth") + _attribute(_IFLA_INFO_DATA, _attribute(_VETH_INFO_PEER, peer))
    name = _attribute(_IFLA_IFNAME, b"pod%d\0" % index)
    _request(_RTM_NEWLINK, _link(index) + name + _attribute(_IFLA_LINKINFO, kind), _NLM_F_CREATE)
    # Docker makes /proc/sys read-only, so forwarding cannot be turned on there.
    forwarding = _attribute(_IFLA_INET_CONF, _number(_IPV4_DEVCONF_FORWARDING, 1))
    _request(_RTM_NEWLINK, _link(index, _IFF_UP) + _attribute(_IFLA_AF_SPEC, _attribute(socket.AF_INET, forwarding)))


def accept_all_addresses() -> None:
    """Make every address without a more specific route a local one, on which a process can listen."""
    _add_route(_route(0, _RT_TABLE_LOCAL, _RT_SCOPE_HOST, _RTN_LOCAL) + _number(_RTA_OIF, LOOPBACK_INDEX))


def add_pod_route(index: int, address: str) -> None:
    """Route an address to an interface. The route takes precedence over that of `accept_all_addresses`."""
    header = _route(32, _RT_TABLE_LOCAL, _RT_SCOPE_LINK, _RTN_UNICAST)
    _add_route(header + _attribute(_RTA_DST, socket.inet_aton(address)) + _number(_RTA_OIF, index))


def add_default_route(index: int, gateway: str) -> None:
    """Route all addresses through a gateway at the other end of an interface."""
    header = _route(0, _RT_TABLE_MAIN, _RT_SCOPE_UNIVERSE, _RTN_UNICAST, _RTNH_F_ONLINK)
    _add_route(header + _attribute(_RTA_GATEWAY, socket.inet_aton(gateway)) + _number(_RTA_OIF, index))


def _link(index: int, flags: int = 0) -> bytes:
    """Return a ``struct ifinfomsg`` that turns some flags on."""
    return struct.pack("BxHiII", socket.AF_UNSPEC, 0, index, flags, flags)


def _route(prefix_length: int, table: int, scope: int, route_type: int, flags: int = 0) -> bytes:
    """Return a ``struct rtmsg``."""
    return struct.pack("BBxxBBBBI", socket.AF_INET, prefix_length, table, _RTPROT_STATIC, scope, route_type, flags)


def _attribute(attribute_type: int, value: bytes) -> bytes:
    padding = bytes(-len(value) % 4)
    return struct.pack("HH", 4 + len(value), attribute_type) + value + padding


def _number(attribute_type: int, value: int) -> bytes:
    return _attribute(attribute_type, struct.pack("I", value))


def _add_route(body: bytes) -> None:
    _request(_RTM_NEWROUTE, body, _NLM_F_CREATE | _NLM_F_REPLACE)


def _request(message_type: int, body: bytes, flags: int = 0) -> None:
    """Send a request to the kernel, for the network that this process is in."""
    header = struct.pack("IHHII", 16 + len(body), message_type, _NLM_F_REQUEST_ACK | flags, 0, 0)
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE) as kernel:
        kernel.send(header + body)
        (result,) = struct.unpack_from("i", kernel.recv(4096), len(header))
    if result:
        raise OSError(-result, f"cannot configure the network: {os.strerror(-result)}")
