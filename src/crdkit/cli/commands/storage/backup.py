"""``crdkit storage backup``: write a snapshot of all objects to a file."""

from __future__ import annotations

import asyncio
from pathlib import Path

import click

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.storage.backup import back_up, back_up_directory
from crdkit.apiserver.storage.errors import StorageError
from crdkit.apiserver.storage.etcd.settings import EtcdSettings
from crdkit.apiserver.stores import open_etcd
from crdkit.cli import options
from crdkit.cli.server_options import etcd_options


@click.command(
    cls=options.Command, common="--data-dir --etcd-endpoints", epilog=options.examples("storage backup backup.db")
)
@click.argument("file", type=options.FILE)
@options.declared("data_dir")
@etcd_options()
@options.kube_version
def backup(*, file: Path, data_dir: Path | None, etcd: EtcdSettings | None, kube_version: KubeVersion) -> None:
    """Write a consistent snapshot of all objects to FILE. The server can keep running.

    Objects are read from the data directory or from etcd. The server's token and certificate files are not included.
    """
    try:
        count = (
            asyncio.run(_back_up_etcd(etcd, file, kube_version))
            if etcd
            else back_up_directory(options.store_directory(data_dir), file)
        )
    except StorageError as error:
        raise click.ClickException(str(error)) from error
    click.echo(f"{count} objects written to {file}.")


async def _back_up_etcd(etcd: EtcdSettings, file: Path, kube: KubeVersion) -> int:
    async with open_etcd(etcd, kube, writes=False) as driver:
        return await back_up(driver, file)
