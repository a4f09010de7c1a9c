"""Reads a CRD and lists its objects for a migration, and checks each response. Nothing here writes."""

import logging
import time
from collections.abc import Callable, Iterator, Sequence
from http import HTTPStatus
from itertools import repeat, takewhile
from typing import Final, NamedTuple

from crdkit.apiextensions.crd import decoding, versions
from crdkit.apiextensions.crd.defaulting import storage_versions
from crdkit.apiextensions.crd.schemas import version_schema
from crdkit.apiextensions.schema import structural
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.paths import format_path
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.apimachinery.meta.version import SUPPORTED
from crdkit.apimachinery.scheme.kinds import storage_version_hash
from crdkit.apiserver.conversion.losses import find_pruned_fields
from crdkit.checkers.dependents.places import PLACES, Action, Target
from crdkit.checkers.dependents.survey import survey
from crdkit.checkers.manifests.parse.identity import entry_versions
from crdkit.checkers.remote.client import ApiError, Client

logger = logging.getLogger(__name__)

CRDS: Final = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
_DISCOVERY_SECONDS: Final = 30.0
_POLL_SECONDS: Final = 0.2


class ObjectReference(NamedTuple):
    """A custom resource, with the resourceVersion it had when it was listed."""

    namespace: str
    name: str
    uid: str
    resource_version: str
    other_versions: frozenset[str]
    """The versions in the object's managedFields, apart from the storage version and the `write_version`."""

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name}" if self.namespace else self.name


def storage_version(crd: JsonObject) -> str:
    """Return the name of a CRD's storage version."""
    return storage_versions(crd["spec"])[0]


def stored_versions(crd: JsonObject) -> list[str]:
    """Return the versions in which a CRD's objects may be stored."""
    return (crd.get("status") or {}).get("storedVersions") or []


def served_versions(crd: JsonObject) -> list[str]:
    """Return the versions that a CRD serves, in the order of their priority."""
    return versions.sort_by_priority([version["name"] for version in crd["spec"]["versions"] if version["served"]])


def write_version(crd: JsonObject) -> str | None:
    """Choose the API version for a migration's write requests, or return None if the CRD serves no version.

    The storage version is preferred, because another version's schema might prune fields.
    """
    served = served_versions(crd)
    return storage_version(crd) if storage_version(crd) in served else next(iter(served), None)


def version_schemas(crd: JsonObject) -> dict[str, Structural]:
    """Return the schema of each version. The server neither prunes nor defaults with ``preserveUnknownFields``."""
    if crd["spec"].get("preserveUnknownFields"):
        return {version["name"]: Structural(preserve_unknown_fields=True) for version in crd["spec"]["versions"]}
    return {version["name"]: structural.build(version_schema(version) or {}) for version in crd["spec"]["versions"]}


def uses_webhook(crd: JsonObject) -> bool:
    """Return whether a CRD has a conversion webhook.

    Only a webhook can move a field to another path. Without one, a conversion changes just the ``apiVersion``.
    """
    return bool(value_at(crd, "spec", "conversion", "strategy") == "Webhook")


def target(crd: JsonObject) -> Target:
    """Return a CRD with the versions that a migration keeps: the new one, and later ones that were never stored."""
    new = {storage_version(crd), write_version(crd) or storage_version(crd)}
    later = takewhile(lambda version: version not in new, served_versions(crd))
    return Target(crd, new | (set(later) - set(stored_versions(crd))))


def is_withdrawn(crd: JsonObject, version: str) -> bool:
    """Return whether a migration is meant to retire an old version. While it retires a stored one, others may stay."""
    return not needs_migration(crd) or version in stored_versions(crd) or version not in served_versions(crd)


def has_status(crd: JsonObject, version: str) -> bool:
    """Return whether a version of a CRD has the status subresource."""
    (entry,) = (entry for entry in crd["spec"]["versions"] if entry["name"] == version)
    return value_at(entry, "subresources", "status") is not None


def collection_path(crd: JsonObject, version: str, namespace: str = "") -> str:
    """Return the path of a CRD's objects in one namespace, or by default in all."""
    scope = f"/namespaces/{namespace}" if namespace else ""
    return f"/apis/{crd['spec']['group']}/{version}{scope}/{crd['status']['acceptedNames']['plural']}"


def needs_migration(crd: JsonObject) -> bool:
    """Return whether any object of a CRD may be stored in a version other than the storage version."""
    return stored_versions(crd) != [storage_version(crd)]


def find_crds(client: Client, names: Sequence[str]) -> list[JsonObject]:
    """Return the named CRDs, or all that need migration if ``names`` is empty. Raises `ApiError`.

    A CRD whose ``storedVersions`` is trimmed needs one if anything depends on a version that it does not serve.
    """
    if names:
        return [checked(client.call("GET", f"{CRDS}/{name}")) for name in names]
    crds = list(map(checked, client.list(CRDS)))
    trimmed = [crd for crd in crds if is_true(crd, "Established") and not needs_migration(crd)]
    targets = [Target(crd, {*served_versions(crd), storage_version(crd)}) for crd in trimmed]
    found = survey(client, targets, [place for place in PLACES if place.action is not Action.MENTION])
    # If the objects of a CRD cannot be listed, its migration reports the error.
    stale = {dependent.target.name for dependent in found.dependents} | found.unchecked.keys()
    return [crd for crd in crds if needs_migration(crd) or crd["metadata"]["name"] in stale]


def checked(crd: JsonObject) -> JsonObject:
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
    require(crd, "spec.group", "spec.names.plural", "spec.names.kind", "status.acceptedNames.plural")
    if not stored_versions(crd):
        raise _unexpected(crd, "it has no status.storedVersions")
    return crd


def require(obj: JsonObject, *fields: str) -> None:
    """Raise `ApiError` unless an object from a response has a string at each of some dotted paths."""
    for path in fields:
        if not isinstance(value_at(obj, *path.split(".")), str):
            raise _unexpected(obj, f"it has no {path}")


def _unexpected(obj: JsonObject, problem: str) -> ApiError:
    return ApiError(HTTPStatus.OK, f"unexpected response for {string_at(obj, 'metadata', 'name')}: {problem}", {})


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
    is_served = storage_version(crd) in served_versions(crd)  # Otherwise discovery has no hash.
    expected = names["plural"], storage_version_hash(group, storage_version(crd), names["kind"]) if is_served else None
    for version in served_versions(crd):
        try:
            resources = items_at(client.call("GET", f"/apis/{group}/{version}"), "resources")
        except ApiError as error:
            return str(error)
        if expected not in [(value_at(item, "name"), value_at(item, "storageVersionHash")) for item in resources]:
            return f"the discovery of {group}/{version} does not match the CRD"
    return ""


def predict_losses(crd: JsonObject) -> list[str]:
    """Return a message for each loss that a migration of a CRD may cause, and that reading its objects cannot show.

    They are about stored versions that are not served, whose values cannot be read. With a webhook, the messages name
    those versions, and without one the fields that the migration would prune.
    """
    if uses_webhook(crd):
        unserved = set(stored_versions(crd)) - set(served_versions(crd))
        if set(stored_versions(crd)) <= {storage_version(crd), write_version(crd)}:
            # Each object is stored in one of these two versions, so a dry run in the write version covers its
            # conversion.
            unserved.discard(storage_version(crd))
        return [
            f"cannot check which values the webhook would lose, because {version} is not served;"
            " serve it until the migration has finished"
            for version in sorted(unserved)
        ]
    schemas = version_schemas(crd)
    targets = dict.fromkeys(filter(None, (storage_version(crd), write_version(crd))))
    return [
        f"{format_path(path)} would be lost: it is in {source} but not in {new}"
        for source in stored_versions(crd)
        if source in schemas and source not in served_versions(crd)  # A client can write any name to the status.
        for new in targets
        for path in find_pruned_fields(schemas[source], schemas[new])
    ]


def scan(
    client: Client, crd: JsonObject, advance: Callable[[], None], *, is_migrated: bool = False
) -> list[ObjectReference]:
    """List the names and resourceVersions of a CRD's objects, calling ``advance`` for each to show progress.

    Listing in one API version fails if any object cannot be converted to it. The served versions are therefore tried in
    turn, starting with the old versions in which objects may be stored, or with the storage version if the CRD
    ``is_migrated``. Raises `ApiError` if all of them fail.
    The lists have a limit and no selector, so the server reads them from etcd instead of responding with 429.
    """
    stored = stored_versions(crd)
    errors = []
    for version in sorted(
        served_versions(crd),
        key=lambda version: ((version == storage_version(crd)) != is_migrated, version not in stored),
    ):
        references = []
        try:
            for obj in client.list(collection_path(crd, version)):
                references.append(reference_to(crd, obj))
                advance()
        except ApiError as error:
            errors.append(error)
        else:
            return references
    if errors:
        raise errors[0]
    return []


def read_ahead(
    client: Client, crd: JsonObject, version: str, objects: Sequence[ObjectReference]
) -> Iterator[JsonObject | None]:
    """Yield each of some scanned objects in one version, from a list that is read page by page as it is needed.

    An item is None if the list lacks the object or has failed, as it does if any object cannot be converted. The caller
    then gets that object by itself, and so finds the error that applies to it.
    """
    if not objects:
        return
    positions = {reference.uid: position for position, reference in enumerate(objects)}
    done = 0
    try:
        for obj in client.list(collection_path(crd, version)):
            require(obj, "metadata.uid", "metadata.resourceVersion")
            if (position := positions.get(obj["metadata"]["uid"], -1)) >= done:
                yield from repeat(None, position - done)
                yield obj
                done = position + 1
    except ApiError as error:
        logger.debug("cannot list the objects in %s: %s", version, error)
    yield from repeat(None, len(objects) - done)


def reference_to(crd: JsonObject, obj: JsonObject) -> ObjectReference:
    """Return the reference to an object from a response. Raises `ApiError` if that lacks its identity."""
    require(obj, "metadata.uid", "metadata.resourceVersion")
    meta = obj["metadata"]
    others = frozenset(entry_versions(obj) - {storage_version(crd), write_version(crd)})
    return ObjectReference(meta.get("namespace", ""), meta["name"], meta["uid"], meta["resourceVersion"], others)
