"""Migrates the custom resources of a CRD to its storage version, on any Kubernetes API server.

A server stores every write in the current storage version, even an empty patch. The migration's patch also replaces the
object's managedFields with entries for that version, which `entry_conversion` computes. If the storage version is not
served, the requests use another version, the `_write_version`.

The command calls `wait_until_served`, `predict_losses`, `scan` and `Migration.check`, which write nothing, and then
`Migration.run`. Only two things show that an object no longer needs an old version: a write of it that the server has
accepted, and its absence from a later list. An error shows neither, not even a 404. See
https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definition-versioning/.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import field
from functools import cached_property
from http import HTTPStatus
from typing import Final, NamedTuple, TypeVar

from crdkit.apiextensions.crd import decoding, versions
from crdkit.apiextensions.crd.defaulting import storage_versions
from crdkit.apiextensions.crd.schemas import version_schema
from crdkit.apiextensions.schema import structural
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.paths import format_path
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.apimachinery.meta.version import SUPPORTED
from crdkit.apimachinery.scheme.kinds import storage_version_hash
from crdkit.apiserver.conversion.losses import find_pruned_fields
from crdkit.apiserver.registry.delete_options import IGNORE_READ_ERRORS
from crdkit.apiserver.registry.encoding.patch_types import APPLY_PATCH, MERGE_PATCH
from crdkit.checkers.manifests.identity import entry_versions
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.versions.migration.entry_conversion import UNDETERMINED, EntryConverter, uses_webhook
from crdkit.checkers.versions.migration.lost_values import Problem, find_changed_values, with_defaults, write_dry_run
from crdkit.checkers.versions.migration.probes import FIELD_MANAGER, apply_configuration

T = TypeVar("T")

_CRDS: Final = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
_THREADS: Final = 8
"""How many objects are handled at a time. It bounds the load on the API server and on the webhook."""
_ATTEMPTS: Final = 5
"""How often an object is read and written if the write keeps conflicting with other clients.

It only bounds the work. After the last conflict, the object counts as failed, and ``storedVersions`` stays as it is.
"""
_PASSES: Final = 2
"""The second pass is for the objects that a request has created after the first list, but before it saw the new CRD."""
_DISCOVERY_SECONDS: Final = 30.0
_POLL_SECONDS: Final = 0.2
_REMEDIES: Final = {
    "conversion webhook for ": "repair the conversion webhook",
    "request to convert CR from an invalid group/version": "add the removed version to the CRD again",
}
"""The remedy for unreadable objects, keyed by a part of the server's error message."""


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


class ObjectReference(NamedTuple):
    """A custom resource, with the resourceVersion it had when it was listed."""

    namespace: str
    name: str
    uid: str
    resource_version: str
    other_versions: frozenset[str]
    """The versions in the object's managedFields, apart from the storage version and the `_write_version`."""

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name}" if self.namespace else self.name


def storage_version(crd: JsonObject) -> str:
    """Return the name of a CRD's storage version."""
    return storage_versions(crd["spec"])[0]


def needs_migration(crd: JsonObject) -> bool:
    """Return whether any object of a CRD may be stored in a version other than the storage version."""
    return _stored_versions(crd) != [storage_version(crd)]


def find_crds(client: Client, names: Sequence[str]) -> list[JsonObject]:
    """Return the named CRDs, or all that need migration if ``names`` is empty. Raises `ApiError`."""
    if names:
        return [_checked(client.call("GET", f"{_CRDS}/{name}")) for name in names]
    crds = map(_checked, client.list(_CRDS))
    return [crd for crd in crds if needs_migration(crd) or _names_unserved_version(client, crd)]


def _checked(crd: JsonObject) -> JsonObject:
    """Return a CRD from a response. Raises `ApiError` if an API server would not have sent it."""
    try:
        decoding.decode(crd, kube=max(SUPPORTED))
    except decoding.DecodeError as error:
        raise _unexpected(crd, str(error)) from error
    entries = items_at(crd, "spec", "versions")
    if any(value_at(entry, key) is None for entry in entries for key in ("name", "served", "storage")):
        raise _unexpected(crd, "an item of spec.versions lacks name, served or storage")
    if sum(entry["storage"] for entry in entries) != 1:
        raise _unexpected(crd, "spec.versions does not have exactly one storage version")
    _require(crd, "spec.group", "spec.names.plural", "spec.names.kind", "status.acceptedNames.plural")
    if not _stored_versions(crd):
        raise _unexpected(crd, "it has no status.storedVersions")
    return crd


def _require(obj: JsonObject, *fields: str) -> None:
    """Raise `ApiError` unless an object from a response has a string at each of some dotted paths."""
    for path in fields:
        if not isinstance(value_at(obj, *path.split(".")), str):
            raise _unexpected(obj, f"it has no {path}")


def _unexpected(obj: JsonObject, problem: str) -> ApiError:
    return ApiError(HTTPStatus.OK, f"unexpected response for {string_at(obj, 'metadata', 'name')}: {problem}", {})


def _names_unserved_version(client: Client, crd: JsonObject) -> bool:
    """Return whether a CRD's objects may have managedFields for a version that is not served or was removed."""
    if not is_true(crd, "Established"):
        return False
    try:
        return has_stale_entries(crd, scan(client, crd, lambda: None))
    except ApiError:
        return True  # The migration reports the error, and continues with other CRDs.


def has_stale_entries(crd: JsonObject, objects: Sequence[ObjectReference]) -> bool:
    """Return whether the managedFields of any object name a version that the CRD does not serve.

    Such a CRD needs a migration even if ``storedVersions`` is already trimmed: server-side apply fails for those
    objects once the version is removed.
    """
    served = _served_versions(crd)
    return any(reference.other_versions.difference(served) for reference in objects)


def wait_until_served(client: Client, crd: JsonObject) -> str:
    """Wait until the server uses a CRD's storage version. Return "" then, or the reason why it still does not.

    A server picks up a changed CRD with a delay, in which it accepts writes and stores them in the old version.
    """
    deadline = time.monotonic() + _DISCOVERY_SECONDS
    while (reason := _discovery_mismatch(client, crd)) and time.monotonic() < deadline:
        time.sleep(_POLL_SECONDS)
    return reason and f"cannot confirm that the server stores objects as {storage_version(crd)}: {reason}"


def _discovery_mismatch(client: Client, crd: JsonObject) -> str:
    """Return how discovery differs from a CRD, or "". It also differs if an APIService has taken over a version."""
    group, names = crd["spec"]["group"], crd["spec"]["names"]
    is_served = storage_version(crd) in _served_versions(crd)  # Otherwise discovery has no hash.
    expected = names["plural"], storage_version_hash(group, storage_version(crd), names["kind"]) if is_served else None
    for version in _served_versions(crd):
        try:
            resources = items_at(client.call("GET", f"/apis/{group}/{version}"), "resources")
        except ApiError as error:
            return str(error)
        if expected not in [(value_at(item, "name"), value_at(item, "storageVersionHash")) for item in resources]:
            return f"the discovery of {group}/{version} does not match the CRD"
    return ""


def predict_losses(crd: JsonObject) -> list[str]:
    """Return a message for each loss that a migration of a CRD may cause, and that reading its objects cannot show.

    Without a webhook, the messages name the fields that the storage version lacks, which the server prunes from its
    responses too. With a webhook, they name the stored versions that are not served, whose values cannot be read.
    """
    if uses_webhook(crd):
        unserved = set(_stored_versions(crd)) - set(_served_versions(crd))
        if set(_stored_versions(crd)) <= {storage_version(crd), _write_version(crd)}:
            # Each object is stored in one of these two versions, so a dry run in the write version covers its
            # conversion.
            unserved.discard(storage_version(crd))
        return [
            f"cannot check which values the webhook would lose, because {version} is not served;"
            " serve it until the migration has finished"
            for version in sorted(unserved)
        ]
    schemas = _version_schemas(crd)
    targets = dict.fromkeys(filter(None, (storage_version(crd), _write_version(crd))))
    return [
        f"{format_path(path)} would be lost: it is in {source} but not in {target}"
        for source in _stored_versions(crd)
        if source in schemas  # A client can write any name to the status.
        for target in targets
        for path in find_pruned_fields(schemas[source], schemas[target])
    ]


def scan(client: Client, crd: JsonObject, advance: Callable[[], None]) -> list[ObjectReference]:
    """List the names and resourceVersions of a CRD's objects, calling ``advance`` for each to show progress.

    Listing in one API version fails if any object cannot be converted to it. The served versions are therefore tried in
    turn, starting with the old versions in which objects may be stored. Raises `ApiError` if all of them fail.
    The lists have a limit and no selector, so the server reads them from etcd instead of responding with 429.
    """
    stored = _stored_versions(crd)
    errors = []
    for version in sorted(
        _served_versions(crd), key=lambda version: (version == storage_version(crd), version not in stored)
    ):
        references = []
        try:
            for obj in client.list(_collection_path(crd, version)):
                references.append(_reference(crd, obj))
                advance()
        except ApiError as error:
            errors.append(error)
        else:
            return references
    if errors:
        raise errors[0]
    return []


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
        self._version = _write_version(crd) or storage_version(crd)
        self._converter = EntryConverter(client, crd, self._version, kept=(self._version, storage_version(crd)))

    @cached_property
    def _schemas(self) -> dict[str, Structural]:
        return _version_schemas(self.crd)

    def check(self, objects: Sequence[ObjectReference], advance: Callable[[], None]) -> dict[Problem, list[str]]:
        """Return the reasons why values or field managers could be lost, each with the objects that it applies to.

        Problems that differ only in their ``detail`` count as one, with the detail of the first object.
        """
        first: dict[Problem, Problem] = {}
        affected: dict[Problem, dict[str, None]] = {}
        with _in_parallel(self._check_object, objects) as results:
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
        if not _served_versions(self.crd):
            return MigrationResult(failures=["no version is served"])
        result = MigrationResult()
        tried: set[str] = set()
        for _ in range(_PASSES):
            not_found = self._write_all(objects, result, advance, force=force)
            tried.update(reference.uid for reference in objects)
            try:
                remaining = scan(self._client, self.crd, lambda: None)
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
        with _in_parallel(lambda reference: self._migrate_object(reference, force=force), objects) as outcomes:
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
        return f"{_collection_path(self.crd, version, reference.namespace)}/{reference.name}"

    def _check_object(self, reference: ObjectReference) -> list[Problem]:
        return [*self._check_values(reference), *map(Problem, self._check_managers(reference))]

    def _check_values(self, reference: ObjectReference) -> Iterator[Problem]:
        """Yield the values of an object that saving it would change, as dry runs show them.

        The API does not say in which version an object is stored, so there is a dry run in each version that is
        possible. The server adds the defaults of the stored version on every read. So if the object, read in v1, lacks
        a default of v1, it is not stored in v1, and that dry run is skipped.
        """
        readable = [version for version in _served_versions(self.crd) if version in _stored_versions(self.crd)]
        dry_runs = {}
        try:
            for version in dict.fromkeys([*readable, self._version]):
                path = self._path(reference, version)
                obj = self._client.call("GET", path)
                schema = self._schemas[version]
                may_be_stored = with_defaults(obj, schema) == obj
                if may_be_stored or version == self._version:
                    dry_runs[version] = write_dry_run(self._client, path, obj, schema)
        except ApiError as error:
            # After a conflict, another client has already saved the object in the storage version.
            if error.code != HTTPStatus.CONFLICT and not self._is_deleted(error):
                yield Problem(f"cannot check which values would be lost: {_explain(error)}")
            return
        for dry_run in dry_runs.values():
            yield from find_changed_values(dry_run, dry_runs[self._version])

    def _check_managers(self, reference: ObjectReference) -> Sequence[str]:
        """Return the reasons why the field managers of an object could lose fields in the migration."""
        if not reference.other_versions:
            return ()
        path = self._path(reference, self._version)
        try:
            return self._converter.convert(path, self._client.call("GET", path)).problems
        except ApiError as error:
            return () if self._is_deleted(error) else [f"{UNDETERMINED}: {error}"]

    def _migrate_object(self, reference: ObjectReference, *, force: bool) -> MigrationResult | ApiError:
        """Rewrite one object, and try again after a conflict. Return the last error if that does not succeed."""
        for _ in range(_ATTEMPTS):
            try:
                return self._rewrite(reference, force=force)
            except ApiError as error:
                failure = error
                if error.code != HTTPStatus.CONFLICT:
                    break
        return failure

    def _rewrite(self, reference: ObjectReference, *, force: bool) -> MigrationResult:
        """Save one object with converted managedFields. Raises `ApiError`.

        The patch names the resourceVersion, so it cannot overwrite managedFields that have changed in the meantime.
        An object that another client has written is saved too, since that write may have used the old storage version.
        If it has no entry to convert, the patch is empty, so that a busy object causes no conflicts.
        """
        path = self._path(reference, self._version)
        obj = self._client.call("GET", path)
        current = _reference(self.crd, obj)
        if current.resource_version != reference.resource_version and not current.other_versions:
            return self._save(path, {})
        conversion = self._converter.convert(path, obj)
        if (force or not conversion.problems) and self._needs_apply(conversion.obj):
            configuration = apply_configuration(conversion.obj, {})
            url = f"{path}?fieldManager={FIELD_MANAGER}"
            obj = self._client.call("PATCH", url, configuration, content_type=APPLY_PATCH)
            conversion = self._converter.convert(path, obj)
        if conversion.problems and not force:
            return MigrationResult(failures=list(conversion.problems))
        metadata = {"resourceVersion": conversion.obj["metadata"]["resourceVersion"]}
        if current.other_versions:
            metadata["managedFields"] = conversion.entries
        return self._save(path, metadata)

    def _save(self, path: str, metadata: JsonObject) -> MigrationResult:
        """Patch an object's metadata, and check the response. Raises `ApiError`."""
        response = self._client.call("PATCH", path, {"metadata": metadata}, content_type=MERGE_PATCH)
        written, converts = _reference(self.crd, response), "managedFields" in metadata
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
def _in_parallel(
    function: Callable[[ObjectReference], T], objects: Sequence[ObjectReference]
) -> Iterator[Iterator[tuple[ObjectReference, T]]]:
    """Provide each object with the result of ``function``. After an error or an interrupt, no further call starts."""
    threads = ThreadPoolExecutor(_THREADS)
    try:
        yield zip(objects, threads.map(function, objects), strict=True)
    finally:
        threads.shutdown(cancel_futures=True)


def _reference(crd: JsonObject, obj: JsonObject) -> ObjectReference:
    _require(obj, "metadata.uid", "metadata.resourceVersion")
    meta = obj["metadata"]
    others = frozenset(entry_versions(obj) - {storage_version(crd), _write_version(crd)})
    return ObjectReference(meta.get("namespace", ""), meta["name"], meta["uid"], meta["resourceVersion"], others)


def _explain(error: ApiError) -> str:
    """Return an error's message, with the remedy if the object's namespace was finalized while it had objects."""
    if error.code == HTTPStatus.NOT_FOUND and (error.status.get("details") or {}).get("kind") == "namespaces":
        return f"{error}; create the namespace again"
    return str(error)


def _version_schemas(crd: JsonObject) -> dict[str, Structural]:
    """Return the schema of each version. The server neither prunes nor defaults with ``preserveUnknownFields``."""
    if crd["spec"].get("preserveUnknownFields"):
        return {version["name"]: Structural(preserve_unknown_fields=True) for version in crd["spec"]["versions"]}
    return {version["name"]: structural.build(version_schema(version) or {}) for version in crd["spec"]["versions"]}


def _stored_versions(crd: JsonObject) -> list[str]:
    return (crd.get("status") or {}).get("storedVersions") or []


def _served_versions(crd: JsonObject) -> list[str]:
    return versions.sort_by_priority([version["name"] for version in crd["spec"]["versions"] if version["served"]])


def _write_version(crd: JsonObject) -> str | None:
    """Choose the API version for a migration's write requests, or return None if the CRD serves no version.

    The storage version is preferred, because another version's schema might prune fields.
    """
    served = _served_versions(crd)
    return storage_version(crd) if storage_version(crd) in served else next(iter(served), None)


def _collection_path(crd: JsonObject, version: str, namespace: str = "") -> str:
    scope = f"/namespaces/{namespace}" if namespace else ""
    return f"/apis/{crd['spec']['group']}/{version}{scope}/{crd['status']['acceptedNames']['plural']}"


def _trim_stored_versions(client: Client, crd: JsonObject) -> list[str]:
    """Finish a migration by removing the old versions from a CRD's ``status.storedVersions``.

    Returns an empty list on success, or else a list with the error message.
    """
    path = f"{_CRDS}/{crd['metadata']['name']}"
    status = {"storedVersions": [storage_version(crd)]}
    try:
        latest = client.call("GET", path)
        _require(latest, "metadata.resourceVersion")
        current = latest["metadata"]
        # A CRD that was deleted and created again can have the same generation.
        if any(current.get(key) != crd["metadata"].get(key) for key in ("uid", "generation")):
            return ["the CRD was modified during the migration; storedVersions is unchanged"]
        patch = {"metadata": {"resourceVersion": current["resourceVersion"]}, "status": status}
        stored = _stored_versions(_checked(client.call("PATCH", f"{path}/status", patch, content_type=MERGE_PATCH)))
    except ApiError as error:
        return [str(error)]
    return [] if stored == status["storedVersions"] else [f"the server has kept storedVersions as {', '.join(stored)}"]
