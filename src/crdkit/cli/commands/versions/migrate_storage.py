"""``crdkit versions migrate-storage``: rewrite the custom resources of a cluster in their storage version."""

import contextlib
import sys
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path

import click

from crdkit.apiserver.directories import NoHomeDirectory, default_state_directory
from crdkit.checkers.dependents.places import OWNER_REFERENCE
from crdkit.checkers.dependents.survey import survey
from crdkit.checkers.remote.client import ApiError, Client, Unreachable
from crdkit.checkers.remote.kubeconfig import ConfigError, find_context, load_context
from crdkit.checkers.versions.migration import crds
from crdkit.checkers.versions.migration.migration import Migration, Output, Risk
from crdkit.cli import options, reporting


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
@click.option("--dry-run", is_flag=True, help="Only report what would be written, and what would be lost.")
@click.option("--force", is_flag=True, help="Migrate even if something would be lost, or depends on an old version.")
@click.option(
    "--save-dir",
    type=options.DIRECTORY,
    help="Where to save the objects first.  [default: ~/.local/state/crdkit/migrations on Linux]",
)
def migrate_storage(
    *,
    names: tuple[str, ...],
    kubeconfig: Path | None,
    context: str | None,
    dry_run: bool,
    force: bool,
    save_dir: Path | None,
) -> None:
    """Rewrite custom resources so that all are stored in their CRD's storage version.

    This works with any Kubernetes cluster. It saves the objects to a file first. It also repairs the managedFields,
    last-applied annotations and ownerReferences that name an old version, and reports what else depends on one, such
    as a Helm release or an admission rule.

    Name each CRD in full, such as crontabs.stable.example.com. Without names, the command migrates each CRD that has an
    old version in status.storedVersions, or on whose unserved versions something depends.

    Nothing is written without --force if a value would be lost or changed, or if its manager cannot be determined.
    With a conversion webhook, migrate while the old version is still served: its values cannot be checked later.

    Exits with 0 on success, 1 if objects remain to be migrated or something depends on an old version, and 2 if the
    cluster could not be accessed or the objects could not be saved.
    """
    if dry_run:
        options.warn_unused("with --dry-run", "force", "save_dir")
    output = Output(reporting.echo, reporting.warn, reporting.progress)
    try:
        load = partial(load_context, [kubeconfig]) if kubeconfig else find_context
        config = load(context, is_directory_trusted=True)  # This command reads no checkout.
        directory = None if dry_run else save_dir or default_state_directory("pass --save-dir") / "migrations"
        with contextlib.closing(Client(config)) as client:
            migrations = [Migration(client, crd, output, force=force) for crd in crds.find_crds(client, names)]
            if not migrations:
                reporting.echo("nothing to migrate")
            risks = {}
            for migration in migrations:
                if migration.wait_until_served():
                    risks[migration] = migration.qualify(dry_run=dry_run)
            if directory is None:
                finished = _preview(client, risks)
            else:
                finished = _migrate(client, _accepted(risks, force=force), directory)
    except (ConfigError, ApiError, Unreachable, NoHomeDirectory) as error:
        reporting.fail(str(error))
    sys.exit(0 if finished == migrations else 1)


def _accepted(risks: Mapping[Migration, Risk | None], *, force: bool) -> list[Migration]:
    """Return the migrations that may run, and say so if that is none. Without ``force``, one risk stops them all."""
    found = set(filter(None, risks.values()))
    accepted = [migration for migration, risk in risks.items() if risk is not Risk.UNKNOWN_LOSSES]
    if found and not (force and accepted):
        advice = "; correct that, or use --force to accept these losses" if found == {Risk.LOSSES} else ""
        reporting.warn(f"crdkit: nothing was written{advice}")
        return []
    return accepted


def _preview(client: Client, risks: Mapping[Migration, Risk | None]) -> list[Migration]:
    """Report what some migrations would write, and return those that have no risk and nothing left to do."""
    migrations = [migration for migration, risk in risks.items() if risk is not Risk.UNKNOWN_LOSSES]
    found = survey(client, [migration.target for migration in migrations])
    names = {migration.name for migration in migrations}
    return [migration for migration in migrations if migration.preview(found, names) and not risks[migration]]


def _migrate(client: Client, migrations: Sequence[Migration], directory: Path) -> list[Migration]:
    """Run the stages after the qualification, and return the migrations that have finished."""
    try:
        written = {migration.name for migration in migrations if migration.save_and_write(directory)}
    except OSError as error:
        reporting.fail(f"cannot save the objects in {directory}: {error.strerror}; pass --save-dir")
    targets = [migration.target for migration in migrations]
    found = survey(client, targets)
    for migration in migrations:
        migration.repair(found, written)
    if any(dependent.place is OWNER_REFERENCE for dependent in found.dependents):
        found = survey(client, targets)
    finished = [migration for migration in migrations if migration.verify(found) and migration.trim()]
    for migration in migrations:
        migration.summarize(is_trimmed=migration in finished)
    return finished
