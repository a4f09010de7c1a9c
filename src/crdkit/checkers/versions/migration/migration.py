"""The stages of one CRD's migration. Each reports what it finds and does, and the command runs them in order."""

import enum
import shlex
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.delete_options import IGNORE_READ_ERRORS
from crdkit.checkers.dependents.places import LAST_APPLIED, MANAGED_FIELDS, OWNER_REFERENCE, Action
from crdkit.checkers.dependents.survey import Dependent, Survey
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.report.formats import counted
from crdkit.checkers.report.progress import Progress
from crdkit.checkers.versions.migration import crds, save, trim
from crdkit.checkers.versions.migration.crds import ObjectReference
from crdkit.checkers.versions.migration.managers.entry_conversion import EntryConverter
from crdkit.checkers.versions.migration.objects import CustomResources
from crdkit.checkers.versions.migration.qualify import Qualifier
from crdkit.checkers.versions.migration.repair import Repairer
from crdkit.checkers.versions.migration.write import Writer, WriteResult

_REMEDIES: Final = {
    "conversion webhook for ": "repair the conversion webhook",
    "request to convert CR from an invalid group/version": "add the removed version to the CRD again",
}
"""The remedy for unreadable objects, keyed by a part of the server's error message."""


class Output(NamedTuple):
    """Where a migration reports its results, its problems and its progress."""

    echo: Callable[[str], None]
    warn: Callable[[str], None]
    progress: Callable[[], AbstractContextManager[Progress]]


class Risk(enum.Enum):
    """Why a CRD is not migrated by default."""

    LOSSES = enum.auto()
    UNREADABLE_OBJECTS = enum.auto()
    """A forced migration writes only the other objects."""
    UNKNOWN_LOSSES = enum.auto()
    """The objects cannot be listed, or the server has outdated copies of them. This stops a forced migration too."""


class Migration:
    """The migration of one CRD. Its methods raise the errors of `Client.call` if the command cannot go on."""

    def __init__(self, client: Client, crd: JsonObject, output: Output, *, force: bool) -> None:
        self._client = client
        self._crd = crd
        self._output = output
        self._force = force
        self._resources = CustomResources(client, crd)
        self._storage = crds.storage_version(crd)
        version = self._resources.version
        self._converter = EntryConverter(client, crd, version, kept=(version, self._storage))
        self._references: list[ObjectReference] = []
        self._result = WriteResult()
        self.name: Final = self._resources.name
        self.target: Final = crds.target(crd)

    def wait_until_served(self) -> bool:
        """Return whether the server uses the CRD's storage version."""
        if reason := crds.wait_until_served(self._client, self._crd):
            self._warn(reason)
        return not reason

    def qualify(self, *, dry_run: bool) -> Risk | None:
        """Report what the objects or their field managers may lose, and return the risk if there is one.

        Unless it is a ``dry_run``, this can restart the server's watch cache, which ends the watches of the objects.
        """
        with self._output.progress() as progress:
            progress.begin(f"Listing {self.name}")
            try:
                self._references = crds.scan(self._client, self._crd, progress.advance)
            except ApiError as error:
                self._warn(f"cannot check what would be lost: {error}")
                self._advise([str(error)])
                return Risk.UNKNOWN_LOSSES
            if not self._references:
                return None
            progress.begin(f"Checking the objects of {self.name}", len(self._references))
            qualifier = Qualifier(self._resources, self._converter)
            result = qualifier.check_values(self._references, progress.advance)
            obstacle = "" if dry_run else qualifier.restart_watch_cache_if_safe(result, force=self._force)
            qualifier.check_managers(self._references, result)
        losses = crds.predict_losses(self._crd)
        for loss in losses:
            self._warn(loss)
        for problem, names in result.problems.items():
            severity = "" if problem.severity is Severity.ERROR else problem.severity
            self._warn(": ".join(filter(None, (severity, _first_and_others(names), problem.message, problem.detail))))
        risk = self._advise(problem.message for problem in result.problems)
        if obstacle:
            self._warn(f"cannot replace what an earlier webhook may have converted: {obstacle}")
            return Risk.UNKNOWN_LOSSES
        return risk if losses or result.has_errors else None

    def preview(self, found: Survey, written: Collection[str]) -> bool:
        """Report the writes that the other stages would make, and return whether nothing is left to migrate."""
        total = counted(len(self._references), "object")
        entries = sum(bool(reference.other_versions) for reference in self._references)
        if entries or crds.needs_migration(self._crd):
            stored = ", ".join(crds.stored_versions(self._crd))
            self._echo(f"{total}, stored as {stored}, to be stored as {self._storage}")
        else:  # A named CRD is written in any case, since another tool may have trimmed storedVersions too early.
            self._echo(f"{total} would be written; storedVersions already has only {self._storage}")
        if entries:
            self._echo(f"the managedFields of {counted(entries, 'object')} name another version")
        dependents = self._own(found)
        for dependent in dependents:
            if dependent.place is LAST_APPLIED:
                self._announce_repair(dependent)
        self.repair(found, written, dry_run=True)
        unrepairable = [dependent for dependent in dependents if dependent.place.action is not Action.REPAIR]
        self._report_dependents(unrepairable, found)
        return not (self._blocking(dependents) or (self._references and crds.needs_migration(self._crd)))

    def save_and_write(self, directory: Path) -> bool:
        """Save the objects in a directory and write them. Return whether all were written. Raises `OSError`."""
        writer = Writer(self._resources, self._converter, force=self._force)
        with self._output.progress() as progress:
            progress.begin(f"Migrating {self.name}", len(self._references))
            self._result = writer.write(self._references, partial(self._save, directory), progress.advance)
        for failure in self._result.failures:
            self._warn(failure)
        return not self._result.failures

    def _save(self, directory: Path, references: Sequence[ObjectReference]) -> Mapping[str, str]:
        saved = save.save(self._resources, references, directory)
        for version, path in saved.files.items():
            # The first replace takes the changed fields from their managers, and the second restores the managedFields.
            status = "once with --subresource=status and then " if crds.has_status(self._crd, version) else ""
            advice = f"correct the conversion, and run this {status}twice: kubectl replace -f {shlex.quote(path)}"
            self._echo(f"saved the objects as {version}; to restore them, {advice}")
        return saved.unread

    def repair(self, found: Survey, written: Collection[str], *, dry_run: bool = False) -> None:
        """Repair the ownerReferences. The objects of the CRDs in ``written`` have been migrated."""
        children = [dependent for dependent in self._own(found) if dependent.place is OWNER_REFERENCE]
        if not children:
            return
        owners = None if self._force else {owner.uid for owner in crds.scan(self._client, self._crd, lambda: None)}
        repairer = Repairer(self._client, self._resources.version, owners, written)
        with self._output.progress() as progress:
            progress.begin(f"Repairing the children of {self.name}", len(children))
            errors = []
            for child in children:
                errors.append(repairer.repair(child, dry_run=dry_run))
                progress.advance()
        for child, error in zip(children, errors, strict=True):
            if error:
                self._warn(f"cannot repair the ownerReference of {child}: {error}")
            elif dry_run:
                self._announce_repair(child)
        if "" in errors and not dry_run:
            self._echo(f"repaired {counted(errors.count(''), 'ownerReference')}")

    def _announce_repair(self, dependent: Dependent) -> None:
        change = f"from {dependent.version} to {self._resources.version}"
        self._echo(f"would move the {dependent.place.name} of {dependent} {change}")

    def verify(self, found: Survey) -> bool:
        """Report what still depends on an old version, and return whether the migration may finish."""
        dependents = self._own(found)
        if self._result.failures:  # The objects that could not be written have been reported.
            dependents = [dependent for dependent in dependents if dependent.place is not MANAGED_FIELDS]
        self._report_dependents(dependents, found)
        blocking = self._blocking(dependents)
        if blocking:
            versions = " and ".join(sorted({dependent.version for dependent in blocking}))
            advice = "correct that and run the command again, or finish with --force"
            self._warn(f"{versions} cannot be removed yet; {'finishing because of --force' if self._force else advice}")
        return not self._result.failures and (self._force or not blocking)

    def trim(self) -> bool:
        """Remove the old versions from ``storedVersions``, and return whether that has succeeded."""
        if error := trim.trim_stored_versions(self._client, self._crd):
            self._warn(error)
        return not error

    def summarize(self, *, is_trimmed: bool) -> None:
        """Report the numbers of objects that were written."""
        result = self._result
        deleted = f", {result.deleted} deleted by other clients" if result.deleted else ""
        stored = f"; now stored only as {self._storage}" if is_trimmed else ""
        self._echo(f"{counted(result.written, 'object')} written{deleted}{stored}")
        for place, count in ((MANAGED_FIELDS, result.converted), (LAST_APPLIED, result.manifests)):
            if count:
                self._echo(f"converted the {place.name} of {counted(count, 'object')}")

    def _own(self, found: Survey) -> list[Dependent]:
        return [dependent for dependent in found.dependents if dependent.target is self.target]

    def _blocking(self, dependents: Iterable[Dependent]) -> list[Dependent]:
        needing = (dependent for dependent in dependents if dependent.place.action is not Action.MENTION)
        return [dependent for dependent in needing if crds.is_withdrawn(self._crd, dependent.version)]

    def _report_dependents(self, dependents: Iterable[Dependent], found: Survey) -> None:
        groups: dict[str, list[str]] = {}
        for dependent in dependents:
            groups.setdefault(dependent.explanation, []).append(str(dependent))
        for explanation, names in groups.items():
            self._warn(f"{_first_and_others(names)}: {explanation}")
        if found.unchecked:
            self._warn(f"not checked, so an old version may still be in use: {found.describe_unchecked()}")

    def _advise(self, messages: Iterable[str]) -> Risk:
        """Report the remedy if an error message is about an unreadable object, and return the risk of the messages."""
        for message in messages:
            for symptom, remedy in _REMEDIES.items():
                if symptom in message:
                    self._warn(
                        f"an object that cannot be read cannot be migrated, even with --force; {remedy},"
                        f" or from Kubernetes 1.37 on, delete the object with the option {IGNORE_READ_ERRORS}"
                    )
                    return Risk.UNREADABLE_OBJECTS
        return Risk.LOSSES

    def _echo(self, message: str) -> None:
        self._output.echo(f"{self.name}: {message}")

    def _warn(self, message: str) -> None:
        self._output.warn(f"{self.name}: {message}")


def _first_and_others(names: Collection[str]) -> str:
    first = next(iter(names))
    return f"{first} and {counted(len(names) - 1, 'other object')}" if len(names) > 1 else first
