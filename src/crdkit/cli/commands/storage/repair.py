"""``crdkit storage repair``: remove corrupt objects from a SQLite store."""

from pathlib import Path

import click

from crdkit.apiserver.storage.backup import repair_directory
from crdkit.apiserver.storage.errors import StorageError
from crdkit.cli import options


@click.command(
    cls=options.Command,
    common="--data-dir --dry-run",
    epilog=options.examples("storage repair --data-dir ./data --dry-run"),
)
@options.declared("data_dir")
@click.option("--dry-run", is_flag=True, help="Only list the corrupt objects, and exit with 1 if there are any.")
def repair(*, data_dir: Path | None, dry_run: bool) -> None:
    """Remove objects whose stored values are corrupt, so that the server can start again.

    The server must be stopped. Each removed value is saved to a file, from which you can recreate the object.
    Its dependents lose their reference to it, so that the garbage collector keeps them.
    """
    try:
        corrupt, orphans = repair_directory(options.store_directory(data_dir), dry_run=dry_run)
    except StorageError as error:
        raise click.ClickException(str(error)) from error
    for key, file in corrupt.items():
        click.echo(f"Corrupt: {key}" if dry_run else f"Removed {key}; the old content is saved in {file}")
    for key in orphans:
        click.echo(f"Depends on a corrupt object: {key}" if dry_run else f"Kept {key} without its lost owner")
    if not corrupt:
        click.echo("No corrupt objects found.")
    elif dry_run:
        raise SystemExit(1)
