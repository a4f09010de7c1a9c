"""The two sets of CRDs that ``crdkit diff`` compares."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.checkers.diff.changes import Change, Verdict
from crdkit.checkers.diff.release.charts import moves_in_chart, skipped_by_upgrade
from crdkit.checkers.diff.release.crds import diff_crds
from crdkit.checkers.dry_run.crd import CRD, InvalidCRD, is_crd
from crdkit.checkers.manifests import files, git, loading, sources
from crdkit.checkers.manifests.documents import Document, NoInput, parsed
from crdkit.checkers.manifests.options import ReadOptions


class Revision:
    """The old or the new set of CRDs that ``crdkit diff`` compares, read from files, git or a cluster.

    ``source`` is the command-line argument to read. If it is just a git revision, the path comes from the ``other``
    argument: in ``crdkit diff main crds/``, ``main`` means ``main:crds/``. Raises `NoInput` if the source is
    unreadable or malformed. What is missing or malformed in the old revision of a git repository is only a warning.
    """

    def __init__(self, source: str, other: str, options: ReadOptions, *, is_old: bool = False) -> None:
        self.is_cluster = source.startswith(sources.CLUSTER)
        self.documents: dict[str, Document] = {}
        self.copies: dict[str, list[Document]] = {}
        """All manifests of each CRD, such as one in ``config/crd`` and one in a chart. `documents` has the first."""
        self.options = options
        locations = git.with_paths(source, [other], is_base=is_old)
        self._is_base = is_old and git.is_revision_path(locations[0])
        self.manifests = loading.load(locations, replace(options, is_base=self._is_base))
        self._loaded: dict[str, CRD] = {}
        for item in self.manifests.inputs:
            with self._tolerating(item.file):
                for document in parsed([item]):
                    if is_crd(document.value):
                        self._add(document)
        if not (self.documents or self.is_cluster or (self.manifests.warnings and self._is_base)):
            with self._tolerating(source):
                raise NoInput(f"no CRDs found in {source}")

    @contextmanager
    def _tolerating(self, file: str) -> Iterator[None]:
        try:
            yield
        except NoInput as error:
            if not self._is_base:
                raise
            self.manifests.notes.append((file, f"left out of the comparison: {error}"))

    def has_valid(self, name: str) -> bool:
        """Return whether there is a valid CRD with a name. Raises `NoInput` if one outside a git base is invalid."""
        if name in self.documents:
            with self._tolerating(self.documents[name].file):
                self.load(name)
        return name in self._loaded

    def _add(self, document: Document) -> None:
        match document.value:
            case {"metadata": {"name": str(name)}}:
                first = self.documents.setdefault(name, document)
                self.copies.setdefault(name, []).append(document)
                if not deep_equal(_without_webhook_address(first.value), _without_webhook_address(document.value)):
                    places = [item.origin.label or item.file for item in (first, document)]
                    raise NoInput(f"{' and '.join(places)} define {name} differently")
            case _:
                raise NoInput(f"{document.file}:{document.line()}: the CRD has no name")

    def load(self, name: str) -> CRD:
        """Validate and return the CRD with this name, which must exist. Raises `NoInput` if the CRD is invalid."""
        if name not in self._loaded:
            document = self.documents[name]
            # An exported CRD has server-set metadata, which a create may not have.
            metadata = {"name": name, "annotations": document.value["metadata"].get("annotations")}
            try:
                self._loaded[name] = CRD.from_manifest(document.value | {"metadata": metadata}, self.options.kube)
            except InvalidCRD as error:
                raise NoInput(f"{document.file}:{document.line()}: {error}") from error
        return self._loaded[name]


def _without_webhook_address(crd: JsonObject) -> Json:
    """Return the spec of a CRD without the address of its conversion webhook, in which overlays usually differ."""
    spec: Json = crd.get("spec")
    match crd.get("spec"):
        case {"conversion": {"webhook": dict(webhook)}}:
            return spec | {"conversion": spec["conversion"] | {"webhook": webhook | {"clientConfig": None}}}
    return spec


def compared_names(old: Revision, new: Revision) -> list[str]:
    """Return the sorted names of the CRDs that exist in ``old``, in ``new`` or in both.

    When files are compared with a cluster, CRDs that exist only in the cluster are left out.
    """
    files = [revision for revision in (old, new) if not revision.is_cluster]
    return sorted({name for revision in files or (old, new) for name in revision.documents})


def diff_revisions(old: Revision, new: Revision, name: str, *, checks_objects: bool = False) -> list[Change]:
    """Return the changes to one CRD, which may have been added or removed. Raises `NoInput` if it is invalid."""
    if name not in new.documents:
        known = {entry.cause for entry in old.manifests.unrendered}
        directory = old.documents[name].origin.overlay.path
        entries = [entry for entry in new.manifests.unrendered if entry.cause not in known]
        unrendered = (Path(files.relative_path(entry.file)) for entry in entries)
        if directory and any(file.parent == Path(directory) for file in unrendered):
            return [Change(name, None, ROOT, Verdict.REVIEW, "CRD removed, or in a part that is not rendered")]
        return [Change(name, None, ROOT, Verdict.BREAKING, "CRD removed")]
    crd = new.load(name)
    copies = new.copies[name]
    moves = moves_in_chart(name, old.copies.get(name, ()), copies)
    manifest = old.documents[name].value if name in old.documents else {}
    if deep_equal(manifest.get("spec"), new.documents[name].value["spec"]):
        return moves
    if not old.has_valid(name):
        changes = [Change(name, None, ROOT, Verdict.COMPATIBLE, "CRD added")]
        if old.documents or old.is_cluster:  # A first release has no existing installations.
            changes += skipped_by_upgrade(name, copies, is_added=True)
        return moves + changes
    stored_versions = manifest.get("status", {}).get("storedVersions") if old.is_cluster else None
    try:
        changes = diff_crds(old.load(name), crd, stored_versions=stored_versions or (), checks_objects=checks_objects)
    except StatusError as error:  # Defaults can make an example too large for the server.
        raise NoInput(f"{name}: not checked: {error}") from error
    if changes:
        changes += skipped_by_upgrade(name, copies, is_added=False)
    return moves + changes
