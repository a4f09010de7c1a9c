"""``crdkit versions migrate-storage``: rewrite the custom resources of a cluster in their storage version."""

from __future__ import annotations

import contextlib
import sys
from pathlib import Path

import click

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.remote import missing_requirement
from crdkit.checkers.remote.client import ApiError, Client, Unreachable
from crdkit.checkers.report.formats import counted
from crdkit.checkers.versions.migration import migrator
from crdkit.cli import options, reporting


@click.command(epilog=options.examples("versions migrate-storage crontabs.example.com --dry-run"))
@click.argument("names", nargs=-1, metavar="[CRD...]")
@click.option(
    "--kubeconfig",
    type=options.FILE,
    help="Path to the kubeconfig.  [default: $KUBECONFIG or ~/.kube/config]",
)
@click.option("--context", metavar="NAME", help="The kubeconfig context to use.")
@click.option("--dry-run", is_flag=True, help="Only report which CRDs have objects to migrate, and what would be lost.")
@click.option("--force", is_flag=True, help="Migrate even if fields would be lost.")
def migrate_storage(
    *, names: tuple[str, ...], kubeconfig: Path | None, context: str | None, dry_run: bool, force: bool
) -> None:
    """Rewrite custom resources so that all are stored in their CRD's storage version.

    This works with any Kubernetes cluster. It also converts the entries in managedFields that name an unserved or
    removed version, because they break server-side apply once that version is removed.

    Name each CRD in full, such as crontabs.stable.example.com. Without names, the command lists the objects of all
    CRDs, and migrates each CRD that has such entries or an old version in status.storedVersions.

    If objects could lose fields that the storage version lacks, nothing is written unless you pass --force. CRDs
    with a conversion webhook are not checked for this.

    Exits with 0 on success, 1 if objects remain to be migrated, and 2 if the cluster could not be accessed.
    """
    if hint := missing_requirement():
        reporting.fail(hint)
    from lightkube import ConfigError  # noqa: PLC0415 (optional)

    from crdkit.checkers.remote.kubeconfig import default_paths, load_context  # noqa: PLC0415

    try:
        config = load_context([kubeconfig] if kubeconfig else default_paths(), context)
        with contextlib.closing(Client(config)) as client:
            crds = migrator.find_crds(client, names)
            if not crds:
                click.echo("nothing to migrate")
            lossy = [crd for crd in crds if _report_losses(client, crd)]
            if lossy and not (force or dry_run):
                click.echo("crdkit: nothing was written; use --force to migrate and lose these fields", err=True)
                sys.exit(1)
            failed = [crd for crd in crds if not _migrate(client, crd, dry_run=dry_run)]
    except (ConfigError, ApiError, Unreachable) as error:
        reporting.fail(str(error))
    sys.exit(1 if failed else 0)


def _report_losses(client: Client, crd: JsonObject) -> bool:
    """Print the fields that the objects of a CRD may lose, and return whether there are any."""
    name, losses = crd["metadata"]["name"], migrator.predict_losses(crd)
    if not losses:
        return False
    with reporting.progress() as progress:
        progress.begin(f"Listing {name}")
        if not migrator.scan(client, crd, progress.advance):
            return False
    for loss in losses:
        click.echo(f"{name}: {loss}", err=True)
    return True


def _migrate(client: Client, crd: JsonObject, *, dry_run: bool) -> bool:
    """Migrate one CRD, or only report on it in a dry run. Return whether nothing is left to migrate."""
    name, target = crd["metadata"]["name"], migrator.storage_version(crd)
    with reporting.progress() as progress:
        progress.begin(f"Listing {name}")
        try:
            objects = migrator.scan(client, crd, progress.advance)
        except ApiError as error:
            click.echo(f"{name}: {error}", err=True)
            return False
        if dry_run:
            stored = ", ".join(crd["status"]["storedVersions"])
            click.echo(f"{name}: {counted(len(objects), 'object')}, stored as {stored}, to be stored as {target}")
            if count := sum(bool(reference.other_versions) for reference in objects):
                click.echo(f"{name}: the managedFields of {counted(count, 'object')} name another version")
            return not (objects and (migrator.needs_migration(crd) or migrator.has_stale_entries(crd, objects)))
        progress.begin(f"Migrating {name}", len(objects))
        result = migrator.migrate(client, crd, objects, progress.advance)
    for failure in result.failures:
        click.echo(f"{name}: {failure}", err=True)
    skipped = f", {result.skipped} changed by other clients" if result.skipped else ""
    stored = "" if result.failures else f"; now stored only as {target}"
    click.echo(f"{name}: {counted(result.written, 'object')} written{skipped}{stored}")
    if result.converted:
        click.echo(f"{name}: converted the managedFields of {counted(result.converted, 'object')}")
    for version, count in sorted(result.remaining.items()):
        click.echo(
            f"{name}: warning: the managedFields of {counted(count, 'object')} still name {version}; before you"
            " remove that version, stop serving it and migrate again",
            err=True,
        )
    return not result.failures
