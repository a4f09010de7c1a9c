"""The options of ``crdkit serve`` for admission plugins, Service ranges and tokens, named as in kube-apiserver."""

from __future__ import annotations

# ruff: noqa: PLC0415 (--help must not import the server)
import functools
import ipaddress
import re
from collections.abc import Callable
from dataclasses import fields
from typing import Any, Final

import click

from crdkit.cli import options

_MAX_PORT: Final = 65535


def _comma_separated(_ctx: click.Context, _option: click.Parameter, values: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(item.strip() for value in values for item in value.split(",") if item.strip())


def _networks(value: str) -> tuple[ipaddress.IPv4Network | ipaddress.IPv6Network, ...]:
    networks = tuple(ipaddress.ip_network(item.strip(), strict=False) for item in value.split(","))
    if len({network.version for network in networks}) < len(networks):
        raise click.BadParameter("expected at most one range of each IP family")
    if any(network.num_addresses < 8 for network in networks):
        raise click.BadParameter("a range must have at least 8 addresses")
    return networks


def _port_range(value: str) -> range:
    match = re.fullmatch(r"([0-9]{1,5})-([0-9]{1,5})", value)
    if not match or not 0 < int(match[1]) <= int(match[2]) <= _MAX_PORT:
        raise click.BadParameter(f"expected a port range such as 30000-32767, got {value!r}")
    return range(int(match[1]), int(match[2]) + 1)


_list_option: Final = functools.partial(click.option, multiple=True, metavar="NAME,...", callback=_comma_separated)
_OPTIONS: Final = (
    _list_option(
        "--enable-admission-plugins",
        help="Admission plugins to add to the defaults. ServiceAccount is a default only when controllers run.",
    ),
    _list_option("--disable-admission-plugins", help="Default admission plugins to turn off."),
    click.option(
        "--allow-privileged",
        type=bool,
        is_flag=False,
        flag_value=True,
        default=True,
        show_default=True,
        help="Accept privileged containers.",
    ),
    click.option(
        "--service-cluster-ip-range",
        type=_networks,
        metavar="CIDR[,CIDR]",
        help="Range from which Services get their cluster IPs.  [default: 10.0.0.0/16]",
    ),
    click.option(
        "--service-node-port-range",
        type=_port_range,
        metavar="FIRST-LAST",
        help="Range from which Services get their node ports.  [default: 30000-32767]",
    ),
    click.option(
        "--service-account-issuer",
        multiple=True,
        metavar="URL",
        help="Issuer of ServiceAccount tokens. Repeat to accept others.  [default: https://kubernetes.default.svc]",
    ),
    click.option(
        "--service-account-signing-key-file",
        type=options.INPUT_FILE,
        help="PEM RSA or ECDSA key that signs ServiceAccount tokens.  [default: generated and kept in the store]",
    ),
    click.option(
        "--service-account-key-file",
        type=options.INPUT_FILE,
        multiple=True,
        help="PEM file with more keys or certificates that verify ServiceAccount tokens.",
    ),
    _list_option("--api-audiences", help="Audiences of the tokens that the server accepts.  [default: the issuer]"),
)


def cluster_flags(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add kube-apiserver options such as ``--service-cluster-ip-range`` to a click command.

    The command receives them together, in the keyword argument ``cluster``.
    """

    @functools.wraps(command)
    def wrapper(**values: Any) -> Any:
        from crdkit.registry.cluster_options import ClusterOptions

        flags = {field.name: values.pop(field.name) for field in fields(ClusterOptions)}
        cluster = ClusterOptions(**{name: value for name, value in flags.items() if value not in (None, ())})
        return command(cluster=cluster, **values)

    for option in reversed(_OPTIONS):
        wrapper = option(wrapper)
    return wrapper
