"""``crdkit storage restore``: load a backup into a data directory or etcd."""

import asyncio
from pathlib import Path

import click

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.storage.backup import NotEmpty, restore_directory
from crdkit.apiserver.storage.backup import restore as restore_driver
from crdkit.apiserver.storage.errors import StorageError
from crdkit.apiserver.storage.etcd.settings import EtcdSettings
from crdkit.apiserver.stores import open_etcd
from crdkit.cli import options
from crdkit.cli.server_options import etcd_options


@click.command(
    cls=options.Command,
    common="--data-dir --etcd-endpoints --replace",
    epilog=options.examples("storage restore backup.db --data-dir ./data"),
)
@click.argument("file", type=options.INPUT_FILE)
@options.declared("data_dir")
@etcd_options("etcd_shared")
@options.kube_version
@click.option("--replace", is_flag=True, help="Replace all existing objects.")
def restore(
    *, file: Path, data_dir: Path | None, etcd: EtcdSettings | None, kube_version: KubeVersion, replace: bool
) -> None:
    """Restore the objects in FILE, written by `crdkit storage backup`, to a data directory or etcd.

    Stop the server before restoring to its data directory. Servers that use etcd can keep running, and send watch
    events for the changes. Clients with an expired resourceVersion must list again.
    """
    try:
        if etcd:
            count = asyncio.run(_restore_etcd(file, etcd, kube_version, replace=replace))
        else:
            count = restore_directory(file, options.store_directory(data_dir), replace=replace)
    except NotEmpty as error:
        raise click.ClickException(f"{error}: use --replace to delete them") from error
    except StorageError as error:
        raise click.ClickException(str(error)) from error
    click.echo(f"{count} objects restored.")


async def _restore_etcd(file: Path, etcd: EtcdSettings, kube: KubeVersion, *, replace: bool) -> int:
    async with open_etcd(etcd, kube, writes=True) as driver:
        return await restore_driver(file, driver, replace=replace)
