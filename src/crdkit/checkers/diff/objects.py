"""Finds the existing custom resources that a CRD change invalidates or alters, for ``crdkit diff --objects``.

Each object is written in a dry run with the old CRD and with the new CRD, and the results are compared. An error that
the object already has with the old CRD is not reported.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import asdict, field, replace

from crdkit.apimachinery.meta.paths import format_path
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.apiserver.conversion.losses import find_pruned_fields
from crdkit.apiserver.trace.secrets import redactor_for_manifests
from crdkit.checkers.comparison import compare, removed_fields, show
from crdkit.checkers.dependents.places import MANAGED_FIELDS, PLACES, Action, Target
from crdkit.checkers.diff.revisions import Revision, compared_names
from crdkit.checkers.dry_run.crd import InternalCRD
from crdkit.checkers.dry_run.result import ValidationResult
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests import loading
from crdkit.checkers.manifests.find import sources
from crdkit.checkers.manifests.parse.documents import Document, NoInput, objects, parse, parsed
from crdkit.checkers.manifests.parse.identity import entry_versions
from crdkit.checkers.manifests.render.result import Manifests
from crdkit.checkers.manifests.render.tree import Unrendered
from crdkit.checkers.report.escaping import without_credentials
from crdkit.checkers.report.unchecked import Reason, Unchecked


@record
class AffectedObject:
    """An existing custom resource that a CRD change makes invalid, or causes to lose or gain fields.

    ``errors`` are its new validation errors, and ``pruned`` are the fields it would lose. ``updatable`` means that
    ratcheting (KEP-4008) still allows updates that leave the invalid values unchanged.
    """

    file: str
    line: int
    kind: str
    name: str
    errors: list[str]
    pruned: list[str]
    updatable: bool
    stale_versions: list[str] = field(default_factory=list)
    """The removed versions that the object's managedFields name, which make server-side apply fail."""
    unconverted_versions: list[str] = field(default_factory=list)
    """The versions in the object's managedFields that lack stored fields, if the conversion webhook is removed."""
    defaulted: JsonObject = field(default_factory=dict)
    """The values that new defaults give the object, by the path of their field."""
    dependencies: list[str] = field(default_factory=list)
    """The other places in which the object names a version that is no longer served, each with its remedy."""

    def as_json(self) -> JsonObject:
        """Return the object as ``crdkit diff -o json`` prints it, with its file and line joined in ``source``."""
        details = {name: value for name, value in asdict(self).items() if name not in ("file", "line")}
        return {"source": f"{without_credentials(self.file)}:{self.line}", **details}

    def describe(self) -> Iterator[str]:
        """Yield the effect on the object, and then each of its causes."""
        if self.errors:
            allowed = "ratcheting allows updates that leave these values alone"
            yield f"becomes invalid; {allowed if self.updatable else 'updates are rejected'}"
        elif self.pruned:
            yield "loses fields"
        elif self.stale_versions or self.unconverted_versions:
            yield "can no longer be changed with server-side apply"
        elif self.dependencies:
            yield "depends on a version that is no longer served"
        else:
            yield "is changed by new defaults"
        yield from self.errors
        yield from (f"{path}: pruned" for path in self.pruned)
        yield from (f"{path}: set to {show(value)}" for path, value in self.defaulted.items())
        remedy = "run crdkit versions migrate-storage first"
        for version in self.stale_versions:
            yield f"metadata.managedFields: names the removed version {version}; {remedy}"
        for version in self.unconverted_versions:
            yield f"metadata.managedFields: names {version}, which needs the removed conversion webhook; {remedy}"
        yield from self.dependencies


@record(frozen=False)
class ObjectReport:
    """The result of checking existing custom resources against changed CRDs.

    ``affected`` lists the objects that become invalid or change. ``skipped`` counts objects of other kinds or versions.
    ``files`` has the manifests of each source that is not a cluster, and what could not be listed in one that is.
    """

    checked: int = 0
    skipped: int = 0
    affected: list[AffectedObject] = field(default_factory=list)
    files: list[Manifests] = field(default_factory=list)
    is_complete: bool = True
    """Whether everything that can depend on a withdrawn version could be listed."""
    mentions: list[str] = field(default_factory=list)
    """The objects that name a withdrawn version, and work without it."""


def check_objects(object_sources: Sequence[str], old: Revision, new: Revision) -> ObjectReport:
    """Find the custom resources, in files or clusters, that the new CRDs would invalidate or change.

    Raises `NoInput` if a source is unreadable, or if all sources are files and none has a resource of the old CRDs.
    """
    names = [name for name in compared_names(old, new) if name in old.documents and not new.may_hide(name, old)]
    crds = list(map(old.load, names))
    served = {(f"{crd.group}/{version}", crd.kind): crd for crd in crds for version in crd.versions}
    report = ObjectReport()
    for source in object_sources:
        if source.startswith(sources.CLUSTER):
            documents: Iterable[Document] = _fetch(source, crds, new)
        else:
            report.files.append(loading.load([source], replace(old.options, installed_crds=None)))
            documents = parsed(report.files[-1].distinct())
        for document in documents:
            crd = served.get((str(document.value.get("apiVersion")), str(document.value.get("kind"))))
            if crd is None:
                report.skipped += 1
                continue
            report.checked += 1
            if affected := _check(document, crd, new.load(crd.name) if crd.name in new.documents else None):
                report.affected.append(affected)
        if source.startswith(sources.CLUSTER):
            _add_dependents(report, source, crds, new)
    read = objects(item for manifests in report.files for item in manifests.inputs)
    hide = redactor_for_manifests(document.value for document in read).text
    report.affected = [replace(affected, errors=list(map(hide, affected.errors))) for affected in report.affected]
    if not report.checked and not any(source.startswith(sources.CLUSTER) for source in object_sources):
        raise NoInput(f"no custom resources of the old CRDs found in {', '.join(object_sources)}")
    return report


def _fetch(source: str, crds: list[InternalCRD], new: Revision) -> Iterator[Document]:
    """Yield a cluster's objects of the old ``crds``, in a version that the new CRD still serves if there is one."""
    for crd in crds:
        remaining = new.load(crd.name).versions if crd.name in new.documents else []
        versions = sorted(crd.stored.served_versions, key=lambda version: version.name not in remaining)
        for version in versions[:1]:
            for name, data in sources.fetch_objects(source, version.api_version, crd.kind, crd.stored.names.plural):
                yield from parsed(parse(data, name))


def _add_dependents(report: ObjectReport, source: str, crds: list[InternalCRD], new: Revision) -> None:
    """Add the objects of a cluster that depend on a version which the new CRDs remove or no longer serve."""
    from crdkit.checkers.dependents.survey import survey  # noqa: PLC0415 (most runs read only files)

    targets = []
    for crd in crds:
        if crd.name in new.documents:
            successor = new.load(crd.name)
            is_removed = not all(successor.stored.version(version.name) for version in crd.stored.versions)
            if is_removed or set(crd.versions) - set(successor.versions):
                targets.append(Target(crd.stored.raw, successor.versions))
    with sources.connect(source, "objects") as client:
        # managedFields may name an unserved version, so `_check` has looked for them.
        found = survey(client, targets, [place for place in PLACES if place is not MANAGED_FIELDS])
    if found.unchecked:
        report.is_complete = False
        entry = Unrendered(source, "", Unchecked(Reason.UNREADABLE, message=found.describe_unchecked()))
        report.files.append(Manifests(unrendered=[entry], fail_on_unchecked=new.options.fail_on_unchecked))
    affected = {(obj.kind, obj.name): obj for obj in report.affected}
    for dependent in found.dependents:
        key = dependent.resource.kind, dependent.key
        if dependent.version not in dependent.target.versions:  # It was gone before this change.
            continue
        if dependent.place.action is Action.MENTION:
            report.mentions.append(f"{dependent}: {dependent.explanation}")
            continue
        if key not in affected:
            affected[key] = AffectedObject(f"{source}/{dependent.name}", 1, *key, [], [], updatable=True)
            report.affected.append(affected[key])
            report.checked += all(crd.name != dependent.resource.name for crd in crds)
        affected[key].dependencies.append(dependent.explanation)


def _check(document: Document, old: InternalCRD, new: InternalCRD | None) -> AffectedObject | None:
    """Return how the new CRD affects an existing object, or None if it does not. ``new`` is None for a removed CRD.

    The object is first pruned and defaulted with the old CRD, as a cluster would have stored it. Of its metadata, only
    name, generateName and namespace are kept, because a create may not have fields such as resourceVersion.
    """
    metadata = document.value.get("metadata")
    if not isinstance(metadata, dict):
        raise NoInput(f"{document.file}:{document.line()}: the object has no metadata")
    name = "/".join(str(metadata[key]) for key in ("namespace", "name") if key in metadata)
    if new is None:
        return AffectedObject(
            document.file, document.line(), old.kind, name, ["its CRD is removed"], [], updatable=False
        )
    identity = {key: metadata[key] for key in ("name", "generateName", "namespace") if key in metadata}
    stored = old.default(old.prune(document.value | {"metadata": identity}))
    if (decoded := old.admit(stored, field_validation=FieldValidation.WARN)).code == 400:
        raise NoInput(f"{document.file}:{document.line()}: {decoded.message}")
    before, after = _write(old, stored, None), _write(new, stored, None)
    # An update that only sets a label shows whether ratcheting lets the invalid values stay.
    relabeled = stored | {"metadata": identity | {"labels": {"updated": "true"}}}
    updates = after if after[0].code == 400 else _write(new, relabeled, stored)
    known = {error for result in before + _write(old, relabeled, stored) for error in result.errors}
    errors = sorted({str(error) for result in after + updates for error in result.errors if error not in known})
    updatable = all(result.accepted for result in updates)
    # A value is also lost if the storage version lacks its field, or if it is a null in a field that is no longer
    # nullable. The server reports neither as an unknown field.
    dropped = removed_fields(before[-1].object, after[-1].object)
    pruned = sorted(map(format_path, {*after[0].unknown_paths, *dropped}))
    remaining = [version.name for version in new.stored.versions]
    named = MANAGED_FIELDS.old_versions(document.value, Target(old.stored.raw, remaining))
    stale = [version for version in named if old.stored.version(version)]
    unconverted = _unconverted_versions(document.value, old, new)
    defaulted = _new_defaults(stored, old, new)
    affected = AffectedObject(
        document.file, document.line(), old.kind, name, errors, pruned, updatable, stale, unconverted, defaulted
    )
    return affected if errors or pruned or stale or unconverted or defaulted else None


def _new_defaults(obj: JsonObject, old: InternalCRD, new: InternalCRD) -> JsonObject:
    """Return the values, by path, that only the defaults of the new CRD give to an existing object."""
    if obj["apiVersion"].rpartition("/")[2] not in new.versions:
        return {}
    before = _with_defaults(obj, old)
    differences = compare(before, _with_defaults(before, new))
    return {format_path(added.path): added.after for added in differences if added.after is not ABSENT}


def _with_defaults(obj: JsonObject, crd: InternalCRD) -> JsonObject:
    """Return an object with the defaults of its own version and, without a webhook, those of the storage version."""
    defaulted = crd.default(obj)
    if not crd.uses_webhook:
        crd.stored.storage_version.compiled.apply_defaults(defaulted)
    return crd.prune(defaulted)


def _unconverted_versions(obj: JsonObject, old: InternalCRD, new: InternalCRD) -> list[str]:
    """Return the versions in an object's managedFields that need the conversion webhook, if the new CRD removes it.

    Server-side apply converts the object to each version in its managedFields. Without the webhook, that fails for a
    version which lacks a field of the storage version.
    """
    if new.uses_webhook or not old.uses_webhook:
        return []
    named = entry_versions(obj)
    storage = new.stored.storage_version.compiled.structural
    return [
        version.name
        for version in new.stored.versions
        if version.name in named and any(find_pruned_fields(storage, version.compiled.structural))
    ]


def _write(crd: InternalCRD, obj: JsonObject, existing: JsonObject | None) -> list[ValidationResult]:
    """Simulate creating ``obj``, or replacing ``existing`` with it, and return the API server's responses.

    This takes one request, plus a second to ``/status`` if the CRD has that subresource and ``obj`` has a status.
    """
    results = [crd.admit(obj, existing, field_validation=FieldValidation.WARN)]
    version = crd.stored.version(obj["apiVersion"].rpartition("/")[2])
    if version and version.has_status and "status" in obj and results[0].code != 400:
        existing = existing or {name: value for name, value in obj.items() if name != "status"}
        results.append(crd.admit(obj, existing, subresource="status", field_validation=FieldValidation.WARN))
    return results
