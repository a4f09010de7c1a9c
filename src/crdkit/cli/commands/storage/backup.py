"""``crdkit storage backup``: write a snapshot of all objects to a file."""

import asyncio
import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import click

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.storage.backup import Incomplete, back_up, back_up_directory
from crdkit.apiserver.storage.errors import StorageError
from crdkit.apiserver.storage.etcd.settings import EtcdSettings
from crdkit.apiserver.stores import open_etcd
from crdkit.cli import options
from crdkit.cli.server_options import etcd_options
from crdkit.system import streams


@click.command(
    cls=options.Command, common="--data-dir --etcd-endpoints", epilog=options.examples("storage backup backup.db")
)
@click.argument("file", type=options.OUTPUT_FILE)
@options.declared("data_dir")
@etcd_options()
@options.kube_version
def backup(*, file: Path, data_dir: Path | None, etcd: EtcdSettings | None, kube_version: KubeVersion) -> None:
    """Write a consistent snapshot of all objects to FILE. The server can keep running.

    Objects are read from the data directory or from etcd. The server's token and certificate files are not included.
    """
    try:
        with _database_file(file) as database:
            count = (
                asyncio.run(_back_up_etcd(etcd, database, kube_version))
                if etcd
                else back_up_directory(options.store_directory(data_dir), database)
            )
    except StorageError as error:
        raise click.ClickException(str(error)) from error
    click.echo(f"{count} objects written to {file}.", err=streams.is_stream(file))


@contextmanager
def _database_file(file: Path) -> Iterator[Path]:
    """Provide the path at which to make the backup. SQLite needs a regular file, so a stream gets a copy of one."""
    if not streams.is_stream(file):
        yield file
        return
    with tempfile.TemporaryDirectory(prefix="crdkit-") as directory:
        database = Path(directory, "backup")
        try:
            yield database
        except Incomplete:
            _send(database, file)
            raise
        _send(database, file)


def _send(database: Path, file: Path) -> None:
    try:
        with database.open("rb") as source, closing(streams.Stream(file)) as stream:
            while block := source.read(1024 * 1024):
                stream.write(block)
    except OSError as error:
        raise click.ClickException(f"{file}: {error.strerror}") from error


async def _back_up_etcd(etcd: EtcdSettings, file: Path, kube: KubeVersion) -> int:
    async with open_etcd(etcd, kube, writes=False) as driver:
        return await back_up(driver, file)
