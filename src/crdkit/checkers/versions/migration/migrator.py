"""Migrates the custom resources of a CRD to its storage version, on any Kubernetes API server.

A server stores every write in the current storage version, even an empty patch. The migration's patch also replaces the
object's managedFields with entries for that version, which `entry_conversion` computes. If the storage version is not
served, the requests use another version, the `write_version`.

The command calls the functions of `crds` and `Migration.check`, which write nothing, and then `Migration.run`. Only two
things show that an object no longer needs an old version: a write of it that the server has accepted, and its absence
from a later list. An error shows neither, not even a 404. See
https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definition-versioning/.
"""

import contextlib
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import field
from functools import cached_property, partial
from http import HTTPStatus
from typing import Final

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.delete_options import IGNORE_READ_ERRORS
from crdkit.apiserver.registry.encoding.patch_types import APPLY_PATCH, MERGE_PATCH
from crdkit.checkers.manifests.parse.identity import entry_versions
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.report.findings import Severity
from crdkit.checkers.versions.migration.crds import (
    CRDS,
    ObjectReference,
    checked,
    collection_path,
    has_status,
    read_ahead,
    reference_to,
    require,
    scan,
    served_versions,
    storage_version,
    stored_versions,
    version_schemas,
    write_version,
)
from crdkit.checkers.versions.migration.entry_conversion import UNDETERMINED, EntryConverter, uses_webhook
from crdkit.checkers.versions.migration.forgotten_zeros import find_forgotten_zeros, with_converted_zeros
from crdkit.checkers.versions.migration.lost_values import (
    DryRun,
    Problem,
    find_changed_values,
    shows_all_values,
    with_defaults,
    write_dry_run,
)
from crdkit.checkers.versions.migration.probes import FIELD_MANAGER, REJECTED_CONTENT, apply_configuration
from crdkit.checkers.versions.migration.watch_cache import restart_watch_cache

_THREADS: Final = 8
"""How many objects are handled at a time. It bounds the load on the API server and on the webhook."""
_READ_AHEAD: Final = 8 * _THREADS
"""How many objects are taken from the lists before their turn."""
_ATTEMPTS: Final = 5
"""How often an object is read and written if the write keeps conflicting with other clients.

It only bounds the work. After the last conflict, the object counts as failed, and ``storedVersions`` stays as it is.
"""
_PASSES: Final = 2
"""The second pass is for the objects that a request has created after the first list, but before it saw the new CRD.

An object that appears after the second list is taken to have the new storage version, so that a busy CRD can finish.
"""
_REMEDIES: Final = {
    "conversion webhook for ": "repair the conversion webhook",
    "request to convert CR from an invalid group/version": "add the removed version to the CRD again",
}
"""The remedy for unreadable objects, keyed by a part of the server's error message."""

type _Listed = Mapping[str, JsonObject]
"""An object in each version in which a list had it. It may be outdated, so each request names its resourceVersion."""


@record(frozen=False)
class MigrationResult:
    """The counts and errors from rewriting one CRD's objects in its storage version.

    If there are no ``failures``, the old versions have been removed from the CRD's ``status.storedVersions``.
    """

    written: int = 0
    deleted: int = 0
    """The number of objects that another client has deleted in the meantime."""
    failures: list[str] = field(default_factory=list)
    converted: int = 0
    """The number of objects whose managedFields named an old version, and no longer do."""


def recovery_advice(messages: Iterable[str]) -> str:
    """Return what to do if any of the error messages is about an object that cannot be converted, or else ""."""
    for message in messages:
        for symptom, remedy in _REMEDIES.items():
            if symptom in message:
                return (
                    f"an object that cannot be read cannot be migrated, even with --force; {remedy},"
                    f" or from Kubernetes 1.37 on, delete the object with the option {IGNORE_READ_ERRORS}"
                )
    return ""


class Migration:
    """The migration of one CRD's objects. The methods call ``advance`` after each object, to show progress."""

    def __init__(self, client: Client, crd: JsonObject) -> None:
        self._client = client
        self.crd = crd
        self._version = write_version(crd) or storage_version(crd)
        readable = [version for version in served_versions(crd) if version in stored_versions(crd)]
        self._checked_versions = list(dict.fromkeys([*readable, self._version]))
        self._converter = EntryConverter(client, crd, self._version, kept=(self._version, storage_version(crd)))

    @cached_property
    def _schemas(self) -> dict[str, Structural]:
        return version_schemas(self.crd)

    def discard_earlier_conversions(self, objects: Sequence[ObjectReference], *, force: bool) -> str:
        """Make the server convert the objects with the present webhook. Return "", or the reason why it has not.

        The server keeps its copies if the webhook fails for an object, since no client could list the objects then, or
        if it loses a value, since the next write would store that loss. Only a served old version is sure to show
        either. With ``force``, no such version is needed, and it is enough that the webhook converts one object.

        Raises `ApiError` if the server rejects the request to discard its copies.
        """
        versions = [version for version in self._checked_versions if version != self._version]
        if force and not versions and stored_versions(self.crd) != [self._version]:
            versions = [self._version]
        if not (objects and versions and uses_webhook(self.crd)):
            return ""
        convert = partial(self._conversion_fault, versions=versions, force=force)
        with _in_parallel(convert, objects, self._listed(objects, self._checked_versions)) as results:
            faults = (f"{reference}: {fault}" if fault else "" for reference, fault in results)
            if force:
                first = next(faults)
                if first and all(faults):
                    return first
            elif first := next(filter(None, faults), ""):
                return first
        return "" if restart_watch_cache(self._client, self.crd) else "the server has not reacted"

    def _conversion_fault(
        self, reference: ObjectReference, listed: _Listed, *, versions: Sequence[str], force: bool
    ) -> str:
        """Return why dry runs in some versions do not show that the webhook converts an object whole, or else ""."""
        try:
            dry_runs = {} if force else self._dry_runs(reference, listed)
            for version in set(versions) - dry_runs.keys():
                self._try_conversion(reference, version, listed)
            problems = self._check_present_webhook(reference, dry_runs)
            fault = next((problem.message for problem in problems if problem.severity is Severity.ERROR), "")
        except ApiError as error:
            # After a conflict, another client has saved the object, which shows that the webhook responds.
            is_harmless = self._is_deleted(error) or (error.code == HTTPStatus.CONFLICT and not listed)
            fault = "" if is_harmless else _explain(error)
        if fault and listed:  # The listed object may be outdated, or be a copy that an earlier webhook has made.
            return self._conversion_fault(reference, {}, versions=versions, force=force)
        return fault

    def _check_present_webhook(self, reference: ObjectReference, dry_runs: Mapping[str, DryRun]) -> Iterator[Problem]:
        """Yield the problems with an object's values that are not due to its cached copy. Raises `ApiError`."""
        for version, dry_run in dry_runs.items():
            if version != self._version:
                path, is_split = self._path(reference, version), has_status(self.crd, version)
                cached = dry_runs[self._version]
                written = with_converted_zeros(self._client, path, dry_run, cached, has_status=is_split)
                yield from self._check_values(reference, {version: dry_run, self._version: written}, [version])

    def _try_conversion(self, reference: ObjectReference, version: str, listed: _Listed) -> None:
        """Raise `ApiError` if a dry run in some version fails, unless validation or admission rejects the object."""
        try:
            self._dry_run(reference, version, self._read(reference, version, listed))
        except ApiError as error:
            if error.code not in REJECTED_CONTENT:
                raise

    def check(self, objects: Sequence[ObjectReference], advance: Callable[[], None]) -> dict[Problem, list[str]]:
        """Return the reasons why values or field managers could be lost, each with the objects that it applies to.

        Problems that differ only in their ``detail`` count as one, with the detail of the first object.
        """
        first: dict[Problem, Problem] = {}
        affected: dict[Problem, dict[str, None]] = {}
        with _in_parallel(self._check_object, objects, self._listed(objects, self._checked_versions)) as results:
            for reference, problems in results:
                for problem in problems:
                    example = first.setdefault(problem._replace(detail=""), problem)
                    affected.setdefault(example, {})[str(reference)] = None
                advance()
        return {problem: list(names) for problem, names in affected.items()}

    def run(self, objects: Sequence[ObjectReference], advance: Callable[[], None], *, force: bool) -> MigrationResult:
        """Save the objects again in the storage version, then drop the other versions from ``storedVersions``.

        That list is left unchanged if an object could not be written or the CRD was modified in the meantime. An
        object whose field managers could lose fields is written only with ``force``.
        """
        if not served_versions(self.crd):
            return MigrationResult(failures=["no version is served"])
        result = MigrationResult()
        tried: set[str] = set()
        for _ in range(_PASSES):
            not_found = self._write_all(objects, result, advance, force=force)
            tried.update(reference.uid for reference in objects)
            try:
                remaining = scan(self._client, self.crd, lambda: None, is_migrated=True)
            except ApiError as error:
                result.failures.append(f"cannot list the objects that remain: {error}")
                break
            kept = [reference for reference in remaining if reference.uid in not_found]
            result.deleted += len(not_found) - len(kept)
            result.failures += [f"{ref}: it exists, but cannot be written: {not_found[ref.uid]}" for ref in kept]
            objects = [reference for reference in remaining if reference.uid not in tried]
            if result.failures or not objects:
                break
        result.failures = result.failures or _trim_stored_versions(self._client, self.crd)
        return result

    def _write_all(
        self, objects: Sequence[ObjectReference], result: MigrationResult, advance: Callable[[], None], *, force: bool
    ) -> dict[str, str]:
        """Rewrite objects and add the outcomes to ``result``. Return the message of each 404, by the object's UID."""
        not_found = {}
        migrate = partial(self._migrate_object, force=force)
        with _in_parallel(migrate, objects, self._listed(objects, [self._version])) as outcomes:
            for reference, outcome in outcomes:
                if isinstance(outcome, MigrationResult):
                    result.written += outcome.written
                    result.converted += outcome.converted
                    result.failures += [f"{reference}: {failure}" for failure in outcome.failures]
                elif outcome.code == HTTPStatus.NOT_FOUND:
                    not_found[reference.uid] = _explain(outcome)
                else:
                    result.failures.append(f"{reference}: {outcome}")
                advance()
        return not_found

    def _is_deleted(self, error: ApiError) -> bool:
        """Return whether an error says that the object is gone, as opposed to its namespace, version or CRD."""
        details = error.status.get("details") or {}
        resource = self.crd["spec"]["group"], self.crd["spec"]["names"]["plural"]
        return error.code == HTTPStatus.NOT_FOUND and (details.get("group"), details.get("kind")) == resource

    def _path(self, reference: ObjectReference, version: str) -> str:
        return f"{collection_path(self.crd, version, reference.namespace)}/{reference.name}"

    def _listed(self, objects: Sequence[ObjectReference], versions: Sequence[str]) -> Iterator[_Listed]:
        """Yield each object in some versions, which takes far fewer requests than a get of each."""
        for found in zip(*(read_ahead(self._client, self.crd, version, objects) for version in versions), strict=True):
            yield {version: obj for version, obj in zip(versions, found, strict=True) if obj}

    def _read(self, reference: ObjectReference, version: str, listed: _Listed) -> JsonObject:
        return listed.get(version) or self._client.call("GET", self._path(reference, version))

    def _check_object(self, reference: ObjectReference, listed: _Listed) -> list[Problem]:
        try:
            dry_runs = self._dry_runs(reference, listed)
            problems = list(self._check_values(reference, dry_runs, self._checked_versions))
        except ApiError as error:
            if listed and error.code == HTTPStatus.CONFLICT:
                return self._check_object(reference, {})
            # After a conflict, another client has already saved the object in the storage version.
            is_harmless = error.code == HTTPStatus.CONFLICT or self._is_deleted(error)
            problems = [] if is_harmless else [Problem(f"cannot check which values would be lost: {_explain(error)}")]
            return [*problems, *map(Problem, self._check_managers(reference, {}))]
        written = dry_runs[self._version]
        return [*problems, *map(Problem, self._check_managers(reference, {self._version: written.before}))]

    def _check_values(
        self, reference: ObjectReference, dry_runs: Mapping[str, DryRun], versions: Sequence[str]
    ) -> Iterator[Problem]:
        """Yield the problems with an object's values, in those ``versions`` that have a dry run. Raises `ApiError`."""
        written = dry_runs[self._version]
        for version in versions:
            if version not in dry_runs:
                continue
            yield from find_changed_values(dry_runs[version], written)
            if uses_webhook(self.crd) and version != self._version:
                path = self._path(reference, version)
                is_split = has_status(self.crd, version)
                yield from find_forgotten_zeros(self._client, path, dry_runs[version], written, has_status=is_split)

    def _dry_runs(self, reference: ObjectReference, listed: _Listed) -> dict[str, DryRun]:
        """Return the dry runs that show which values of an object saving it would change. Raises `ApiError`.

        The API does not say in which version an object is stored, so there is a dry run in each version that is
        possible, with two exceptions:

        - The server adds the defaults of the stored version on every read. So if the object, read in v1, lacks a
          default of v1, it is not stored in v1.
        - Without a webhook, the dry run in the write version may already show that all values of v1 are kept.
        """
        objects = {version: self._read(reference, version, listed) for version in self._checked_versions}
        written = self._dry_run(reference, self._version, objects.pop(self._version))
        dry_runs = {self._version: written}
        for version, obj in objects.items():
            is_covered = not uses_webhook(self.crd) and shows_all_values(written, obj)
            if not is_covered and with_defaults(obj, self._schemas[version]) == obj:
                dry_runs[version] = self._dry_run(reference, version, obj)
        return dry_runs

    def _dry_run(self, reference: ObjectReference, version: str, obj: JsonObject) -> DryRun:
        return write_dry_run(self._client, self._path(reference, version), obj, self._schemas[version])

    def _check_managers(self, reference: ObjectReference, listed: _Listed) -> Sequence[str]:
        """Return the reasons why the field managers of an object could lose fields in the migration."""
        if not reference.other_versions:
            return ()
        path = self._path(reference, self._version)
        try:
            conversion = self._converter.convert(path, self._read(reference, self._version, listed))
            if not conversion.problems and uses_webhook(self.crd) and self._needs_apply(conversion.obj):
                self._try_with_defaults(path, conversion.obj)
        except ApiError as error:
            return () if self._is_deleted(error) else [f"{UNDETERMINED}: {error}"]
        return conversion.problems

    def _try_with_defaults(self, path: str, obj: JsonObject) -> None:
        """Apply an object with its new defaults in a dry run. Raises `ApiError` if the webhook cannot convert that.

        The migration stores those defaults before it converts the managedFields, so it would find out too late.
        """
        content: JsonObject = with_defaults(obj, self._schemas[self._version]) | {"metadata": {}}
        url = f"{path}?dryRun=All&force=true&fieldManager={FIELD_MANAGER}"
        try:
            self._client.call("PATCH", url, apply_configuration(obj, content), content_type=APPLY_PATCH)
        except ApiError as error:
            # Validation comes after the conversion, and a conflict means that the object has been deleted.
            if error.code not in (*REJECTED_CONTENT, HTTPStatus.CONFLICT):
                raise

    def _migrate_object(
        self, reference: ObjectReference, listed: _Listed, *, force: bool
    ) -> MigrationResult | ApiError:
        """Rewrite one object, and try again after a conflict. Return the last error if that does not succeed."""
        for attempt in range(_ATTEMPTS + bool(listed)):
            try:
                return self._rewrite(reference, {} if attempt else listed, force=force)
            except ApiError as error:
                failure = error
                if error.code != HTTPStatus.CONFLICT:
                    break
        return failure

    def _rewrite(self, reference: ObjectReference, listed: _Listed, *, force: bool) -> MigrationResult:
        """Save one object with converted managedFields. Raises `ApiError`.

        The patch names the resourceVersion, so it cannot overwrite managedFields that have changed in the meantime.
        An object that another client has written is saved too, since that write may have used the old storage version.
        If it has no entry to convert, the patch is empty, so that a busy object causes no conflicts.
        """
        path = self._path(reference, self._version)
        obj = self._read(reference, self._version, listed)
        current = reference_to(self.crd, obj)
        if current.resource_version != reference.resource_version and not current.other_versions:
            return self._save(path, {})
        conversion = self._converter.convert(path, obj)
        is_applied = (force or not conversion.problems) and self._needs_apply(conversion.obj)
        if is_applied:
            configuration = apply_configuration(conversion.obj, {})
            url = f"{path}?fieldManager={FIELD_MANAGER}"
            obj = self._client.call("PATCH", url, configuration, content_type=APPLY_PATCH)
            conversion = self._converter.convert(path, obj)
        if conversion.problems and not force:
            return MigrationResult(written=int(is_applied), failures=list(conversion.problems))
        metadata = {"resourceVersion": conversion.obj["metadata"]["resourceVersion"]}
        if current.other_versions:
            metadata["managedFields"] = conversion.entries
        return self._save(path, metadata)

    def _save(self, path: str, metadata: JsonObject) -> MigrationResult:
        """Patch an object's metadata, and check the response. Raises `ApiError`."""
        response = self._client.call("PATCH", path, {"metadata": metadata}, content_type=MERGE_PATCH)
        written, converts = reference_to(self.crd, response), "managedFields" in metadata
        if written.other_versions:
            return MigrationResult(written=1, failures=["its managedFields still name another version"])
        if converts and written.resource_version == metadata["resourceVersion"]:
            return MigrationResult(failures=["the server has accepted the write, but has not stored it"])
        return MigrationResult(written=1, converted=int(converts))

    def _needs_apply(self, obj: JsonObject) -> bool:
        """Return whether an empty server-side apply must store the object before it is patched.

        That is needed if the object lacks defaults of the new version. A patch would become the field manager of the
        defaults that it adds, and of the atomic values that contain them, whereas an empty apply owns nothing. An apply
        is not used if the object has no managedFields, or if they name a version that the CRD no longer has.
        """
        can_apply = bool(entry_versions(obj)) and not self._converter.names_removed_version(obj)
        return can_apply and self._converter.lacks_defaults(obj)


@contextlib.contextmanager
def _in_parallel[T](
    function: Callable[[ObjectReference, _Listed], T], objects: Sequence[ObjectReference], listed: Iterable[_Listed]
) -> Iterator[Iterator[tuple[ObjectReference, T]]]:
    """Provide each object with the result of ``function``. After an error or an interrupt, no further call starts."""
    threads = ThreadPoolExecutor(_THREADS)
    try:
        yield zip(objects, threads.map(function, objects, listed, buffersize=_READ_AHEAD), strict=True)
    finally:
        threads.shutdown(cancel_futures=True)


def _explain(error: ApiError) -> str:
    """Return an error's message, with the remedy if the object's namespace was finalized while it had objects."""
    if error.code == HTTPStatus.NOT_FOUND and (error.status.get("details") or {}).get("kind") == "namespaces":
        return f"{error}; create the namespace again"
    return str(error)


def _trim_stored_versions(client: Client, crd: JsonObject) -> list[str]:
    """Finish a migration by removing the old versions from a CRD's ``status.storedVersions``.

    Returns an empty list on success, or else a list with the error message.
    """
    path = f"{CRDS}/{crd['metadata']['name']}"
    status = {"storedVersions": [storage_version(crd)]}
    try:
        latest = client.call("GET", path)
        require(latest, "metadata.resourceVersion")
        current = latest["metadata"]
        # A CRD that was deleted and created again can have the same generation.
        if any(current.get(key) != crd["metadata"].get(key) for key in ("uid", "generation")):
            return ["the CRD was modified during the migration; storedVersions is unchanged"]
        patch = {"metadata": {"resourceVersion": current["resourceVersion"]}, "status": status}
        stored = stored_versions(checked(client.call("PATCH", f"{path}/status", patch, content_type=MERGE_PATCH)))
    except ApiError as error:
        return [str(error)]
    return [] if stored == status["storedVersions"] else [f"the server has kept storedVersions as {', '.join(stored)}"]
