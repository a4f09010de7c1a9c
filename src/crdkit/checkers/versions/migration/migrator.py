"""Migrate the custom resources of a CRD to its storage version, on any Kubernetes API server.

A server stores every write in the current storage version, even an empty patch. The write also moves
managedFields off the old versions. See
https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definition-versioning/.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import field
from functools import partial
from http import HTTPStatus
from typing import Final, NamedTuple

from crdkit.apiextensions.crd import conditions, versions
from crdkit.apiextensions.crd.schemas import version_schema
from crdkit.apiextensions.schema import structural
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.conversion.losses import find_pruned_fields
from crdkit.apiserver.registry.encoding.patch_types import MERGE_PATCH
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.versions.migration.managed_fields import convert_entries, entry_versions

_CRDS: Final = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
_THREADS: Final = 8
_ATTEMPTS: Final = 5


@record(frozen=False)
class MigrationResult:
    """The counts and errors from rewriting one CRD's objects in its storage version.

    If there are no ``failures``, the old versions have been removed from the CRD's ``status.storedVersions``.
    """

    written: int = 0
    skipped: int = 0
    """Objects that another client updated or deleted in the meantime, which migrates them too."""
    failures: list[str] = field(default_factory=list)
    converted: int = 0
    """Objects whose managedFields no longer name an old version."""
    remaining: Counter[str] = field(default_factory=Counter)
    """The number of objects whose managedFields still name each served version, because its fields differ."""


class ObjectReference(NamedTuple):
    """A custom resource, with the resourceVersion it had when it was listed."""

    namespace: str
    name: str
    resource_version: str
    other_versions: frozenset[str]
    """The versions in its managedFields, apart from the one to migrate to."""

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name}" if self.namespace else self.name


def storage_version(crd: JsonObject) -> str:
    """Return the name of a CRD's storage version."""
    name: str = next(version["name"] for version in crd["spec"]["versions"] if version["storage"])
    return name


def needs_migration(crd: JsonObject) -> bool:
    """Return whether any object of a CRD may be stored in a version other than the storage version."""
    return _stored_versions(crd) != [storage_version(crd)]


def find_crds(client: Client, names: Sequence[str]) -> list[JsonObject]:
    """Return the named CRDs, or all that need migration if ``names`` is empty. Raises `ApiError`."""
    if names:
        return [client.call("GET", f"{_CRDS}/{name}") for name in names]
    return [crd for crd in client.list(_CRDS) if needs_migration(crd) or _names_unserved_version(client, crd)]


def _names_unserved_version(client: Client, crd: JsonObject) -> bool:
    """Return whether a CRD's objects may have managedFields for a version that is not served or was removed."""
    if not conditions.is_true(crd, "Established"):
        return False
    try:
        return has_stale_entries(crd, scan(client, crd, lambda: None))
    except ApiError:
        return True  # The migration reports the error, and continues with other CRDs.


def has_stale_entries(crd: JsonObject, objects: Sequence[ObjectReference]) -> bool:
    """Return whether the managedFields of any object name a version that the CRD does not serve."""
    served = _served_versions(crd)
    return any(reference.other_versions.difference(served) for reference in objects)


def predict_losses(crd: JsonObject) -> list[str]:
    """Return a warning for each field that a CRD's objects could lose when migrated to the storage version.

    This compares the versions' schemas. Reading the objects would not help, because the server already prunes those
    fields from its responses. A CRD with a conversion webhook gets no warnings, since the webhook may move fields.
    """
    spec = crd["spec"]
    if spec.get("preserveUnknownFields") or _uses_webhook(crd):
        return []
    schemas = {version["name"]: structural.build(version_schema(version) or {}) for version in spec["versions"]}
    targets = dict.fromkeys(filter(None, (storage_version(crd), _write_version(crd))))
    return [
        f"{path} would be lost: it is in {source} but not in {target}"
        for source in _stored_versions(crd)
        for target in targets
        for path in find_pruned_fields(schemas[source], schemas[target])
    ]


def scan(client: Client, crd: JsonObject, advance: Callable[[], None]) -> list[ObjectReference]:
    """List the names and resourceVersions of a CRD's objects, calling ``advance`` for each to show progress.

    Listing in one API version fails if any object cannot be converted to it. The served versions are therefore tried
    in turn until one works. Raises `ApiError` if none does.
    """
    stored, target = _stored_versions(crd), storage_version(crd)
    errors = []
    for version in sorted(_served_versions(crd), key=lambda version: (version == target, version not in stored)):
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


def migrate(
    client: Client, crd: JsonObject, objects: Sequence[ObjectReference], advance: Callable[[], None]
) -> MigrationResult:
    """Save a CRD's objects again in its storage version, then drop the other versions from ``storedVersions``.

    That list is left unchanged if an object could not be written or the CRD was modified in the meantime.
    ``advance`` is called after each object, to show progress.
    """
    version = _write_version(crd)
    if version is None:
        return MigrationResult(failures=["no version is served"])
    rewrite = partial(_rewrite, client, crd, version)
    result = MigrationResult()
    with ThreadPoolExecutor(_THREADS) as threads:
        for reference, outcome in zip(objects, threads.map(rewrite, objects), strict=True):
            if isinstance(outcome, ObjectReference):
                result.written += 1
                result.converted += bool(reference.other_versions and not outcome.other_versions)
                if has_stale_entries(crd, [outcome]):
                    result.failures.append(f"{reference}: its managedFields still name a version that is not served")
                else:
                    result.remaining.update(outcome.other_versions)
            elif outcome.code == HTTPStatus.NOT_FOUND or (
                outcome.code == HTTPStatus.CONFLICT and not reference.other_versions
            ):
                result.skipped += 1
            else:
                result.failures.append(f"{reference}: {outcome}")
            advance()
    result.failures = result.failures or _trim_stored_versions(client, crd)
    return result


def _reference(crd: JsonObject, obj: JsonObject) -> ObjectReference:
    meta, others = obj["metadata"], frozenset(entry_versions(obj) - {storage_version(crd), _write_version(crd)})
    return ObjectReference(meta.get("namespace", ""), meta["name"], meta["resourceVersion"], others)


def _uses_webhook(crd: JsonObject) -> bool:
    return bool((crd["spec"].get("conversion") or {}).get("strategy") == "Webhook")


def _stored_versions(crd: JsonObject) -> list[str]:
    return (crd.get("status") or {}).get("storedVersions") or []


def _served_versions(crd: JsonObject) -> list[str]:
    return versions.sort_by_priority([version["name"] for version in crd["spec"]["versions"] if version["served"]])


def _write_version(crd: JsonObject) -> str | None:
    """Choose the API version for a migration's write requests, or return None if the CRD serves no version.

    The storage version is preferred, because another version's schema might prune fields.
    """
    served, target = _served_versions(crd), storage_version(crd)
    return target if target in served else next(iter(served), None)


def _collection_path(crd: JsonObject, version: str, namespace: str = "") -> str:
    scope = f"/namespaces/{namespace}" if namespace else ""
    return f"/apis/{crd['spec']['group']}/{version}{scope}/{crd['status']['acceptedNames']['plural']}"


def _rewrite(client: Client, crd: JsonObject, version: str, reference: ObjectReference) -> ObjectReference | ApiError:
    """Make the server save an object again, in the storage version. Return the saved object or the error."""
    path = f"{_collection_path(crd, version, reference.namespace)}/{reference.name}"
    attempts = _ATTEMPTS if reference.other_versions else 1  # Another client's write does not convert managedFields.
    while True:
        attempts -= 1
        try:
            metadata: JsonObject = {"resourceVersion": reference.resource_version}
            if reference.other_versions:
                metadata = _converted_metadata(crd, client.call("GET", path))
            return _reference(crd, client.call("PATCH", path, {"metadata": metadata}, content_type=MERGE_PATCH))
        except ApiError as error:
            if error.code != HTTPStatus.CONFLICT or not attempts:
                return error


def _converted_metadata(crd: JsonObject, obj: JsonObject) -> JsonObject:
    """Return the metadata patch that moves an object's managedFields to the version in which it was read."""
    # Clients may still use a served version, so their managers must not lose the fields that a webhook moves.
    in_use = _served_versions(crd) if _uses_webhook(crd) else ()
    entries = convert_entries(obj, _reference(crd, obj).other_versions, only_if_complete=in_use)
    return {"resourceVersion": obj["metadata"]["resourceVersion"], "managedFields": entries}


def _trim_stored_versions(client: Client, crd: JsonObject) -> list[str]:
    """Finish a migration by removing the old versions from a CRD's ``status.storedVersions``.

    Returns an empty list on success, or else a list with the error message.
    """
    path = f"{_CRDS}/{crd['metadata']['name']}"
    current = client.call("GET", path)["metadata"]
    if current.get("generation") != crd["metadata"].get("generation"):
        return ["the CRD was modified during the migration; storedVersions is unchanged"]
    patch = {
        "metadata": {"resourceVersion": current["resourceVersion"]},
        "status": {"storedVersions": [storage_version(crd)]},
    }
    try:
        client.call("PATCH", f"{path}/status", patch, content_type=MERGE_PATCH)
    except ApiError as error:
        return [str(error)]
    return []
