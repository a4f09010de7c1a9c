"""The etcd connection options shared by several commands."""

from __future__ import annotations

import functools
from collections.abc import Callable
from pathlib import Path
from typing import Any

import click

from crdkit.apiserver.storage.etcd.settings import ROOT, BadEndpoint, Endpoint, EtcdSettings
from crdkit.cli import options


def etcd_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add the --etcd-* options to a command, which receives them as ``etcd``: `EtcdSettings` or None."""

    @click.option(
        "--etcd-endpoints",
        metavar="URL,URL",
        help="Use etcd for storage: comma-separated URLs such as https://host:2379.",
    )
    @click.option("--etcd-prefix", metavar="PREFIX", default=ROOT, show_default=True, help="Prefix of all etcd keys.")
    @click.option("--etcd-cafile", type=options.INPUT_FILE, help="CA bundle used to verify etcd's server certificate.")
    @click.option("--etcd-certfile", type=options.INPUT_FILE, help="Client certificate for etcd.")
    @click.option("--etcd-keyfile", type=options.INPUT_FILE, help="Private key for --etcd-certfile.")
    @functools.wraps(command)
    def wrapper(
        *,
        etcd_endpoints: str | None,
        etcd_prefix: str,
        etcd_cafile: Path | None,
        etcd_certfile: Path | None,
        etcd_keyfile: Path | None,
        **kwargs: Any,
    ) -> Any:
        etcd, tls = None, any((etcd_cafile, etcd_certfile, etcd_keyfile))
        if etcd_endpoints is not None:
            etcd = EtcdSettings(
                endpoints=_endpoints(etcd_endpoints, tls),
                root=_root(etcd_prefix),
                ca_file=etcd_cafile,
                certificate=etcd_certfile,
                key=etcd_keyfile,
            )
        if (etcd_certfile is None) != (etcd_keyfile is None):
            raise click.UsageError("--etcd-certfile and --etcd-keyfile must be used together")
        if etcd is None and tls:
            raise click.UsageError("the TLS options for etcd require --etcd-endpoints")
        return command(etcd=etcd, **kwargs)

    return wrapper


def _endpoints(value: str, tls: bool) -> tuple[Endpoint, ...]:
    urls = [url.strip() for url in value.split(",") if url.strip()]
    if not urls:  # An unset shell variable must not make a restore overwrite the data directory instead.
        raise click.BadParameter("expected at least one URL", param_hint="--etcd-endpoints")
    try:
        return tuple(Endpoint.parse(url, tls=tls) for url in urls)
    except BadEndpoint as error:
        raise click.BadParameter(str(error), param_hint="--etcd-endpoints") from error


def _root(value: str) -> str:
    return "/" + value.strip("/") if value.strip("/") else ""
