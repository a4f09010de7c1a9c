"""``crdkit versions migrate-storage``: rewrite the custom resources of a cluster in their storage version."""

import contextlib
import sys
from collections.abc import Mapping
from enum import Enum, auto
from functools import partial
from pathlib import Path

import click

from crdkit.checkers.remote.client import ApiError, Client, Unreachable
from crdkit.checkers.remote.kubeconfig import ConfigError, find_context, load_context
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.report.formats import counted
from crdkit.checkers.versions.migration import crds, migrator
from crdkit.checkers.versions.migration.migrator import Migration
from crdkit.cli import options, reporting


class _Risk(Enum):
    """Why a CRD is not migrated by default."""

    LOSSES = auto()
    UNREADABLE_OBJECTS = auto()
    """With ``--force``, only the other objects are written."""
    UNKNOWN_LOSSES = auto()
    """The objects cannot be listed, or the server has outdated copies of them. This holds even with ``--force``."""


@click.command(
    cls=options.Command,
    common="--kubeconfig --context --dry-run",
    epilog=options.examples("versions migrate-storage crontabs.example.com --dry-run"),
)
@click.argument("names", nargs=-1, metavar="[CRD...]")
@click.option(
    "--kubeconfig",
    type=options.FILE,
    help="Path to the kubeconfig.  [default: $KUBECONFIG or ~/.kube/config]",
)
@click.option("--context", metavar="NAME", help="The kubeconfig context to use.")
@click.option("--dry-run", is_flag=True, help="Only report which CRDs have objects to migrate, and what would be lost.")
@click.option("--force", is_flag=True, help="Migrate even if values or their managers would be lost.")
def migrate_storage(
    *, names: tuple[str, ...], kubeconfig: Path | None, context: str | None, dry_run: bool, force: bool
) -> None:
    """Rewrite custom resources so that all are stored in their CRD's storage version.

    This works with any Kubernetes cluster. It also converts the entries in managedFields that name another version,
    because they break server-side apply once that version is removed. Each field manager keeps its fields, including
    those that a conversion webhook moves.

    Name each CRD in full, such as crontabs.stable.example.com. Without names, the command lists the objects of all
    CRDs, and migrates each CRD that has an old version in status.storedVersions, or entries for an unserved version.

    Nothing is written without --force if a value would be lost or changed, or if its manager cannot be determined.
    With a conversion webhook, migrate while the old version is still served: its values cannot be checked later.

    Exits with 0 on success, 1 if objects remain to be migrated, and 2 if the cluster could not be accessed.
    """
    if dry_run:
        options.warn_unused("with --dry-run", "force")
    try:
        load = partial(load_context, [kubeconfig]) if kubeconfig else find_context
        config = load(context, is_directory_trusted=True)  # This command reads no checkout.
        with contextlib.closing(Client(config)) as client:
            migrations = [Migration(client, crd) for crd in crds.find_crds(client, names)]
            if not migrations:
                reporting.echo("nothing to migrate")
            ready = [migration for migration in migrations if _is_served(client, migration)]
            risks = {migration: _report_losses(client, migration, dry_run=dry_run, force=force) for migration in ready}
            if not dry_run:
                ready = _accepted(risks, force=force)
            results = [_migrate(client, migration, dry_run=dry_run, force=force) for migration in ready]
    except (ConfigError, ApiError, Unreachable) as error:
        reporting.fail(str(error))
    sys.exit(0 if all(results) and ready == migrations else 1)


def _accepted(risks: Mapping[Migration, _Risk | None], *, force: bool) -> list[Migration]:
    """Return the migrations that may run, and say so if that is none. Without ``force``, one risk stops them all."""
    found = set(filter(None, risks.values()))
    accepted = [migration for migration, risk in risks.items() if risk is not _Risk.UNKNOWN_LOSSES]
    if found and not (force and accepted):
        advice = "; use --force to migrate and accept these losses" if found == {_Risk.LOSSES} else ""
        reporting.warn(f"crdkit: nothing was written{advice}")
        return []
    return accepted


def _is_served(client: Client, migration: Migration) -> bool:
    """Return whether the server uses a CRD's storage version, and print the reason if it does not."""
    if reason := crds.wait_until_served(client, migration.crd):
        reporting.warn(f"{migration.crd['metadata']['name']}: {reason}")
    return not reason


def _report_losses(client: Client, migration: Migration, *, dry_run: bool, force: bool) -> _Risk | None:
    """Print the fields that a CRD's objects or their field managers may lose, and return the risk if there are any."""
    crd = migration.crd
    name = crd["metadata"]["name"]
    losses = crds.predict_losses(crd)
    with reporting.progress() as progress:
        progress.begin(f"Listing {name}")
        try:
            objects = crds.scan(client, crd, progress.advance)
        except ApiError as error:
            reporting.warn(f"{name}: cannot check what would be lost: {error}")
            _advise(name, [str(error)])
            return _Risk.UNKNOWN_LOSSES
        progress.begin(f"Checking the objects of {name}", len(objects))
        obstacle = "" if dry_run else migration.discard_earlier_conversions(objects, force=force)
        problems = migration.check(objects, progress.advance)
    if not objects:
        return None
    for loss in losses:
        reporting.warn(f"{name}: {loss}")
    for problem, affected in problems.items():
        severity = "" if problem.severity is Severity.ERROR else problem.severity
        texts = (name, severity, _describe_objects(affected), problem.message, problem.detail)
        reporting.warn(": ".join(filter(None, texts)))
    risk = _advise(name, [*(problem.message for problem in problems), obstacle])
    is_lossy = losses or any(problem.severity is Severity.ERROR for problem in problems)
    if obstacle and (force or not is_lossy):
        reporting.warn(f"{name}: cannot replace what an earlier webhook may have converted: {obstacle}")
    if obstacle and force:
        return _Risk.UNKNOWN_LOSSES
    return risk if is_lossy or obstacle else None


def _advise(name: str, messages: list[str]) -> _Risk:
    """Print the remedy if the messages are about unreadable objects, and return the risk that they describe."""
    if advice := migrator.recovery_advice(messages):
        reporting.warn(f"{name}: {advice}")
    return _Risk.UNREADABLE_OBJECTS if advice else _Risk.LOSSES


def _describe_objects(names: list[str]) -> str:
    return f"{names[0]} and {counted(len(names) - 1, 'other object')}" if len(names) > 1 else names[0]


def _migrate(client: Client, migration: Migration, *, dry_run: bool, force: bool) -> bool:
    """Migrate one CRD, or only report on it in a dry run. Return whether nothing is left to migrate."""
    crd = migration.crd
    name = crd["metadata"]["name"]
    target = crds.storage_version(crd)
    with reporting.progress() as progress:
        progress.begin(f"Listing {name}")
        try:
            objects = crds.scan(client, crd, progress.advance)
        except ApiError as error:
            reporting.warn(f"{name}: {error}")
            return False
        if dry_run:
            count = sum(bool(reference.other_versions) for reference in objects)
            if not (count or crds.needs_migration(crd)):
                # A named CRD is rewritten in any case, since another tool may have trimmed storedVersions too early.
                total = counted(len(objects), "object")
                reporting.echo(f"{name}: {total} would be written; storedVersions already has only {target}")
                return True
            stored = ", ".join(crd["status"]["storedVersions"])
            reporting.echo(f"{name}: {counted(len(objects), 'object')}, stored as {stored}, to be stored as {target}")
            if count:
                reporting.echo(f"{name}: the managedFields of {counted(count, 'object')} name another version")
            return not (objects and (crds.needs_migration(crd) or crds.has_stale_entries(crd, objects)))
        progress.begin(f"Migrating {name}", len(objects))
        result = migration.run(objects, progress.advance, force=force)
    for failure in result.failures:
        reporting.warn(f"{name}: {failure}")
    deleted = f", {result.deleted} deleted by other clients" if result.deleted else ""
    stored = "" if result.failures else f"; now stored only as {target}"
    reporting.echo(f"{name}: {counted(result.written, 'object')} written{deleted}{stored}")
    if result.converted:
        reporting.echo(f"{name}: converted the managedFields of {counted(result.converted, 'object')}")
    return not result.failures
