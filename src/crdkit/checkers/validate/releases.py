"""Finds the Helm release that a chart would install or upgrade in a cluster.

What Helm sends depends on the state of the release, and not only on the chart. Helm records each revision in a Secret,
with its manifests and its apply method. Helm 4 keeps that method, so it upgrades a release of Helm 3 client-side. A
client-side upgrade computes its patches from the recorded manifests. An object that is not among them must have the
release's ownership metadata, if it exists. See https://helm.sh/docs/topics/advanced/#storage-backends.
"""

import re
from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import METADATA
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, mapping_at, string_at
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.fieldpath.elements import InvalidElement
from crdkit.checkers.dry_run.result import ValidationError, error_at
from crdkit.checkers.manifests.parse import hooks
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.identity import DEFAULT_NAMESPACE, object_key
from crdkit.checkers.manifests.render.helm.flags import boolean_in, namespace_in
from crdkit.checkers.manifests.render.helm.ownership import MANAGED_BY, RELEASE_NAME, RELEASE_NAMESPACE
from crdkit.checkers.manifests.render.helm.records import current_records, decode, manifests_of, number_of

FIELD_MANAGER: Final = "helm"
DEFAULT_NAME: Final = "release-name"
"""The name with which ``helm template`` renders a chart, unless it is given one."""
PENDING: Final = ("pending-install", "pending-upgrade", "pending-rollback", "uninstalling")
"""The states of a revision that Helm is working on, or was working on when it was killed."""
_MAX_HISTORY: Final = 10
_NAME_FLAG: Final = re.compile(r"(?<!\S)--name-template[= ]([\w.-]+)(?!\S)")


class ReleaseKey(NamedTuple):
    """The namespace and the name of a release."""

    namespace: str
    name: str


@record
class Release:
    """A release in a cluster, which may not be installed yet."""

    key: ReleaseKey
    manifests: Sequence[JsonObject] | None
    """The manifests that Helm has recorded, or None if there is no record or it cannot be read."""
    is_client_side: bool
    """Whether Helm has applied the release client-side so far."""
    takes_ownership: bool
    is_new: bool = False
    """Whether this is known to be an install: the release's name is given, and no object belongs to it."""
    has_full_history: bool = False
    """Whether the revision is so high that Helm, with its default history, deletes a record before it adds one."""

    def recorded(self, live: JsonObject) -> JsonObject | None:
        """Return the manifest from which Helm has last written an object, or None if the record has none."""
        key = object_key(live)
        for manifest in self.manifests or ():
            namespace = string_at(manifest, "metadata", "namespace") or self.key.namespace
            is_in_namespace = string_at(live, "metadata", "namespace") in ("", namespace)
            if is_in_namespace and object_key(manifest)._replace(namespace=key.namespace) == key:
                return manifest
        return None

    def with_ownership(self, manifest: JsonObject) -> JsonObject:
        """Return a manifest with the label and the annotations that Helm adds."""
        metadata = dict(mapping_at(manifest, "metadata"))
        annotations = {RELEASE_NAME: self.key.name, RELEASE_NAMESPACE: self.key.namespace}
        for field, added in (("labels", {MANAGED_BY: "Helm"}), ("annotations", annotations)):
            if isinstance(metadata.get(field), dict | None):  # The server reports any other value.
                metadata[field] = mapping_at(metadata, field) | added
        return manifest | {"metadata": metadata}

    def ownership_error(self, live: JsonObject) -> ValidationError | None:
        """Return the error with which Helm rejects an existing object that is not the release's, or else None."""
        other = key_of(live)
        is_labeled = string_at(live, "metadata", "labels", MANAGED_BY) == "Helm"
        if self.takes_ownership or (is_labeled and other == self.key) or self.recorded(live):
            return None
        problem = "lacks Helm's ownership metadata"
        advice = "use --helm-option=--take-ownership, or --field-manager if another tool applies the chart"
        if other and other != self.key:
            problem = f"belongs to the release {other.name} in the namespace {other.namespace}"
            if self.key.name == DEFAULT_NAME:
                flags = f"--helm-option=--name-template={other.name} --helm-option=--namespace={other.namespace}"
                advice = f"to check an upgrade of that release, add {flags}"
        return error_at(METADATA / "name", f"the object exists and {problem} ({advice})", "AlreadyExists")


def is_member(document: Document) -> bool:
    """Return whether an object of a chart belongs to its release, unlike a hook or a file in ``crds``."""
    return not (hooks.events(document) or document.is_in_crds_directory)


def key_of(live: JsonObject) -> ReleaseKey | None:
    """Return the release that the annotations of an object name, or None if they name none."""
    annotations = mapping_at(live, "metadata", "annotations")
    key = ReleaseKey(string_at(annotations, RELEASE_NAMESPACE), string_at(annotations, RELEASE_NAME))
    return key if all(key) else None


def is_named(helm_option: Sequence[str]) -> bool:
    """Return whether some flags for ``helm template`` decide the name of the release."""
    return any(flag.partition("=")[0] in ("--name-template", "--generate-name", "-g") for flag in helm_option)


def name_in(helm_option: Sequence[str]) -> str:
    """Return the name that some flags for ``helm template`` give the release, or "" unless it is a fixed one."""
    return next(reversed(_NAME_FLAG.findall(" ".join(helm_option))), "")


def installed_key(document: Document) -> ReleaseKey | None:
    """Return the release in a live cluster as whose upgrade an object was rendered, or None if there is none."""
    name = document.origin.release
    return ReleaseKey(document.release_namespace or DEFAULT_NAMESPACE, name) if name else None


def find(
    member: Document, live: Sequence[JsonObject], exported: Collection[JsonObject], helm_option: Sequence[str]
) -> Release:
    """Return the release of a chart, given one ``member`` of it, its ``live`` objects and all ``exported`` objects.

    Unless the installed one is known, it is the one to which most of the live objects belong, among those with the name
    and namespace in ``helm_option``. Without a name, a release that is recorded as another chart's does not count.
    """
    namespace, name = installed_key(member) or (namespace_in(helm_option), name_in(helm_option))
    counts = Counter(
        key for key in map(key_of, live) if key and namespace in ("", key.namespace) and name in ("", key.name)
    )
    for candidate in list(counts):
        if not name and chart_of(current_revision(candidate, exported)) not in ("", member.origin.chart):
            del counts[candidate]
    new_key = ReleaseKey(namespace or DEFAULT_NAMESPACE, name or DEFAULT_NAME)
    key = max(counts, key=counts.__getitem__, default=new_key)
    takes_ownership = bool(boolean_in(helm_option, "--take-ownership"))
    if revision := current_revision(key, exported):
        manifests = manifests_of(revision)
        is_full = isinstance(number := revision.get("version"), int) and number >= _MAX_HISTORY
        return Release(key, manifests, revision.get("apply_method") != "ssa", takes_ownership, has_full_history=is_full)
    entries = [entry for obj in live if key_of(obj) == key for entry in _entries_of_helm(obj)]
    is_client_side = any(entry.get("operation") == "Update" for entry in entries)
    return Release(key, None, is_client_side, takes_ownership, is_new=bool(name) and not counts)


def current_revision(key: ReleaseKey, exported: Iterable[JsonObject]) -> JsonObject | None:
    """Return the record of a release's deployed revision, or else of its last failed one. None if it is unreadable."""
    secret = current_records(exported).get(key)
    return decode(secret) if secret else None


def pending_revision(records: Iterable[JsonObject]) -> JsonObject | None:
    """Return the last revision among the records of one release if it is pending, so that Helm rejects an upgrade."""
    ordered = sorted(records, key=number_of)
    *earlier, last = (string_at(secret, "metadata", "labels", "status") for secret in ordered)
    if last == "uninstalling" and "deployed" in earlier:  # Helm upgrades from that earlier revision.
        return None
    return decode(ordered[-1]) if last in PENDING else None


def chart_of(revision: JsonObject | None) -> str:
    """Return the name of the chart in the record of a revision, or "" if there is none."""
    return string_at(revision, "chart", "metadata", "name")


def _entries_of_helm(live: JsonObject) -> list[JsonObject]:
    entries = items_at(live, "metadata", "managedFields")
    return [entry for entry in entries if string_at(entry, "manager") == FIELD_MANAGER]


def with_applied_fields(live: JsonObject) -> JsonObject:
    """Return an object with one Apply entry for Helm in its managedFields, in place of those of client-side updates.

    Helm writes this before it changes to server-side apply, which would otherwise conflict with Helm's own updates.
    """
    own = _entries_of_helm(live)
    if not own:
        return live
    try:
        fields = sets.union_all([sets.decode(entry.get("fieldsV1")) for entry in own])
    except InvalidElement:  # The server ignores such managedFields.
        return live
    entries = [entry for entry in live["metadata"]["managedFields"] if entry not in own]
    entries.append(own[0] | {"operation": "Apply", "fieldsV1": fields})
    return live | {"metadata": live["metadata"] | {"managedFields": entries}}
