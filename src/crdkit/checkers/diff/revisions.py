"""Reads the two sets of CRDs that ``crdkit diff`` compares, and finds the CRDs that are added, removed or changed.

A *revision* is one of the two sets. Its CRDs can be plain files, or the output of a *build*: rendering a kustomization
or a Helm chart. A build that fails does not stop the comparison, since it often has no CRDs: kubernetes-sigs/lws has
had such a broken overlay. But a CRD that seems to be missing may then only be *hidden* in the failed build, so it is
reported for review instead of as removed or added.

The second half of the module pairs each new chart with the old chart that it upgrades, so that `release.charts` can
predict what ``helm upgrade`` does to each CRD.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Final

from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_equal, value_at
from crdkit.checkers.diff.changes import CRDChange, Verdict
from crdkit.checkers.diff.release.charts import ChartUpgrade, chart_directory, is_created_by_install
from crdkit.checkers.diff.release.crds import diff_crds
from crdkit.checkers.diff.release.legacy import load_installed, load_stored, pruning_changes
from crdkit.checkers.dry_run.crd import InternalCRD, InvalidCRD
from crdkit.checkers.manifests import loading
from crdkit.checkers.manifests.find import git, sources
from crdkit.checkers.manifests.find.files import without_revision
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse.documents import Document, NoInput, parsed
from crdkit.checkers.manifests.parse.identity import is_crd
from crdkit.checkers.manifests.parse.origin import Overlay
from crdkit.checkers.manifests.render.tree import RENDERING_FAILED, UPGRADE_FAILS, RenderedChart
from crdkit.checkers.report.unchecked import Reason, Unchecked

FAILURES: Final = (Reason.NOT_COMPARED, Reason.NO_SUBMODULE)
"""The reasons that mark a failed build and a missing submodule. The remaining CRDs are still compared."""
_MAYBE_REMOVED: Final = "CRD removed, or in a part that is not rendered"
_MAYBE_ADDED: Final = "CRD added, or not compared, since a part of the old side is not rendered"


class Revision:
    """The old or the new set of CRDs that ``crdkit diff`` compares, read from files, git or a cluster.

    ``source`` is the command-line argument to read. If it is just a git revision, the path comes from the ``other``
    argument: in ``crdkit diff main crds/``, ``main`` means ``main:crds/``.

    Raises `NoInput` if the source is unreadable or malformed. A failed build is only a warning. So is any missing or
    malformed input in a *git base*, an old revision that is read from git, because the user cannot correct a past
    commit.
    """

    def __init__(self, source: str, other: str, options: ReadOptions, *, is_old: bool = False) -> None:
        self.is_cluster = source.startswith(sources.CLUSTER)
        self.documents: dict[str, Document] = {}
        """The manifest that is compared for each CRD, by the CRD's name."""
        self.copies: dict[str, list[Document]] = {}
        """All manifests of each CRD, such as a file in ``config/crd`` and a template of a chart."""
        self.rendered: set[Overlay] = set()
        """The charts whose templates have rendered any object."""
        self.options = options
        self._is_old = is_old
        locations = git.with_paths(source, [other], is_base=is_old)
        self._is_base = is_old and git.is_revision_path(locations[0])
        self.manifests = loading.load(locations, replace(options, is_base=self._is_base, tolerates_failed_builds=True))
        self._loaded: dict[str, InternalCRD] = {}
        for item in self.manifests.inputs:
            with self._tolerating(item.file):
                for document in parsed([item]):
                    if document.template and not document.is_in_crds_directory:
                        self.rendered.add(document.origin.overlay)
                    if is_crd(document.value):
                        self._add(document)
        # A chart without CRDs can be compared, since an upgrade to that chart deletes the old CRDs.
        has_charts = self.manifests.charts and not self.manifests.unrendered
        if not (self.documents or self.is_cluster or has_charts or (self.manifests.warnings and self._is_base)):
            causes = [as_fatal(entry.cause).with_remedy() for entry in self.manifests.unrendered]
            with self._tolerating(source):
                raise NoInput("; ".join([f"no CRDs found in {source}", *causes[:1]]))

    @contextmanager
    def _tolerating(self, file: str) -> Iterator[None]:
        """Turn a `NoInput` error about ``file`` into a warning if this revision is a git base."""
        try:
            yield
        except NoInput as error:
            if not self._is_base:
                raise
            self.manifests.notes.append((file, f"left out of the comparison: {error}"))

    def has_valid(self, name: str) -> bool:
        """Return whether a CRD exists and is valid. An invalid CRD raises `NoInput`, except in a git base."""
        if name in self.documents:
            with self._tolerating(self.documents[name].file):
                self.load(name)
        return name in self._loaded

    def may_hide(self, name: str, other: Revision) -> bool:
        """Return whether a CRD that ``other`` has may be missing here only because input was not rendered.

        That is so if nothing at all was read here, or if the place in which ``other`` has the CRD has failed here: its
        file, its kustomization, its submodule, or its HelmRelease in a stream. For example, ``other`` gets the CRD from
        the kustomization ``config/crd``, and here a kustomization in a directory ``crd`` does not build. Only the last
        part of each path is compared, because the revisions can be in different directories.
        """
        if name in self.documents:
            return False
        if self.manifests.unrendered and not self.manifests.files:
            return True
        skipped = self.manifests.skipped
        failed_files = {without_revision(file).name for file in skipped if skipped[file].detail == RENDERING_FAILED}
        directories = {without_revision(file).parent.name for file in _newly_unrendered(other, self)}
        submodules = {
            without_revision(entry.file).name
            for entry in self.manifests.unrendered
            if entry.cause.reason is Reason.NO_SUBMODULE
        }
        releases = {entry.name for entry in self.manifests.unrendered if entry.cause.reason is Reason.NOT_IN_STREAM}
        for copy in other.copies.get(name, []):
            file = without_revision(copy.file)
            overlay = copy.origin.overlay.path
            if file.name in failed_files or submodules.intersection(file.parts) or copy.origin.label in releases:
                return True
            if overlay and not copy.template and Path(overlay).name in directories:
                return True
        return False

    def copies_in(self, chart: RenderedChart | None, name: str) -> list[Document]:
        """Return the manifests of a CRD that come from ``chart``, or from no rendered chart if ``chart`` is None."""
        copies = self.copies.get(name, [])
        if chart is None:
            return [copy for copy in copies if not copy.template]
        return [copy for copy in copies if copy.template and copy.origin.overlay == chart.overlay]

    def _add(self, document: Document) -> None:
        """Record a CRD's manifest. Raises `NoInput` if it has no name, or another spec than an earlier copy."""
        name = value_at(document.value, "metadata", "name")
        if not isinstance(name, str):
            raise NoInput(f"{document.file}:{document.line()}: the CRD has no name")
        first = self.documents.setdefault(name, document)
        self.copies.setdefault(name, []).append(document)
        is_same_template = (first.origin, first.template) == (document.origin, document.template)
        if is_same_template and first.is_create_only and not document.is_create_only:
            self.documents[name] = document  # An upgrade renders the template differently from an installation.
        elif not deep_equal(_without_webhook_address(first.value), _without_webhook_address(document.value)):
            places = [item.origin.label or item.file for item in (first, document)]
            raise NoInput(f"{' and '.join(places)} define {name} differently")

    def load(self, name: str) -> InternalCRD:
        """Validate and return the CRD with this name, which must exist. Raises `NoInput` if the CRD is invalid."""
        if name not in self._loaded:
            document = self.documents[name]
            # An exported CRD has server-set metadata, which a create may not have.
            metadata = {"name": name, "annotations": document.value["metadata"].get("annotations")}
            load = load_installed if self._is_old else InternalCRD.from_manifest
            if self.is_cluster:
                load = load_stored
            try:
                self._loaded[name] = load(document.value | {"metadata": metadata}, self.options.kube)
            except InvalidCRD as error:
                raise NoInput(f"{document.file}:{document.line()}: {error}") from error
        return self._loaded[name]


def _without_webhook_address(crd: JsonObject) -> Json:
    """Return the spec of a CRD without the address of its conversion webhook.

    Two copies that differ only in the address count as the same CRD. For example, each overlay of a kustomization may
    put the webhook's Service in its own namespace.
    """
    spec: Json = crd.get("spec")
    match crd.get("spec"):
        case {"conversion": {"webhook": dict(webhook)}}:
            return spec | {"conversion": spec["conversion"] | {"webhook": webhook | {"clientConfig": None}}}
    return spec


def read_revisions(old_source: str, new_source: str, options: ReadOptions) -> tuple[Revision, Revision]:
    """Read both revisions. The new charts are rendered as an upgrade in a cluster that has the old CRDs."""
    old = Revision(old_source, new_source, replace(options, installed_crds=()), is_old=True)
    installed = [copy for copies in old.copies.values() for copy in copies if is_created_by_install(copy)]
    # The last copy of a CRD wins. Put the charts' copies last, since only they belong to a Helm release.
    installed.sort(key=lambda copy: bool(copy.template))
    return old, Revision(new_source, old_source, replace(options, is_update=True, installed_crds=tuple(installed)))


def compared_names(old: Revision, new: Revision) -> list[str]:
    """Return the sorted names of the CRDs that exist in ``old``, in ``new`` or in both.

    When files are compared with a cluster, CRDs that exist only in the cluster are left out.
    """
    files = [revision for revision in (old, new) if not revision.is_cluster]
    return sorted({name for revision in files or (old, new) for name in revision.documents})


def diff_revisions(old: Revision, new: Revision, name: str, *, checks_objects: bool = False) -> list[CRDChange]:
    """Return the changes to one CRD, which may have been added or removed. Raises `NoInput` if the CRD is invalid.

    ``checks_objects`` says that the caller also checks the objects of the old revision's cluster. The removal of a
    version that is neither served nor stored can then be compatible, since the caller finds managedFields that name it.
    """
    if new.may_hide(name, old):
        return [CRDChange(name, None, ROOT, Verdict.REVIEW, _MAYBE_REMOVED)]
    if name not in new.documents:
        removal = CRDChange(name, None, ROOT, Verdict.BREAKING, "CRD removed")
        return _chart_changes(old, new, name, is_changed=False) or [removal]
    if old.may_hide(name, new):
        new.load(name)  # An invalid CRD is an error all the same.
        return [CRDChange(name, None, ROOT, Verdict.REVIEW, _MAYBE_ADDED)]
    changes = _spec_changes(old, new, name, checks_objects=checks_objects)
    return changes + _chart_changes(old, new, name, is_changed=bool(changes))


def lost_to_failures(old: Revision, new: Revision) -> list[str]:
    """Return the names of the old CRDs that a failed build or a missing submodule of the new revision may hide.

    The command must not pass if there are any, or breaking a chart would be a way to hide a breaking change.
    """
    has_failed = any(entry.cause.reason in FAILURES for entry in new.manifests.unrendered)
    return [name for name in compared_names(old, new) if has_failed and new.may_hide(name, old)]


def as_fatal(cause: Unchecked) -> Unchecked:
    """Return a cause without the advice to use a baseline, for a failure that hides CRDs and so fails the command."""
    return Unchecked(Reason.HIDES_CRDS, cause.heading, cause.message) if cause.reason in FAILURES else cause


def _newly_unrendered(reference: Revision, revision: Revision) -> set[str]:
    """Return the files of the builds of ``revision`` that are incomplete for a cause that ``reference`` lacks.

    A cause that both revisions have, such as the same dependency that is not downloaded, cannot explain why only one of
    them has a CRD. Missing submodules are left to `Revision.may_hide`. A chart that fails to render as an upgrade is
    left out too, because the loader renders it again in another way.
    """
    known = {entry.cause for entry in reference.manifests.unrendered}
    return {
        entry.file
        for entry in revision.manifests.unrendered
        if entry.cause not in known
        if entry.cause.reason is not Reason.NO_SUBMODULE and entry.cause.detail != UPGRADE_FAILS
    }


def _spec_changes(old: Revision, new: Revision, name: str, *, checks_objects: bool) -> list[CRDChange]:
    """Return the changes to the spec of a CRD. It counts as added if the old revision has no valid definition."""
    crd = new.load(name)
    old_manifest = old.documents[name].value if name in old.documents else {}
    new_manifest = new.documents[name].value
    if all(deep_equal(old_manifest.get(key), new_manifest[key]) for key in ("apiVersion", "spec")):
        return []
    if not old.has_valid(name):
        return [CRDChange(name, None, ROOT, Verdict.COMPATIBLE, "CRD added")]
    stored_versions = old_manifest.get("status", {}).get("storedVersions") if old.is_cluster else None
    try:
        changes = diff_crds(old.load(name), crd, stored_versions=stored_versions or (), checks_objects=checks_objects)
        return [*pruning_changes(old.load(name), crd, old_manifest, new_manifest), *changes]
    except StatusError as error:  # Defaults can make an example too large for the server.
        raise NoInput(f"{name}: not checked: {error}") from error


def _chart_changes(old: Revision, new: Revision, name: str, *, is_changed: bool) -> list[CRDChange]:
    """Return a change for each chart whose upgrade deletes the CRD ``name``, skips it or fails because of it.

    ``is_changed`` says whether the CRD's spec has changed. The chart None stands for the manifests that were read as
    plain files. They are examined too, since they may lie in the directory of a chart that was not rendered.
    """
    if not (old.documents or old.is_cluster or old.manifests.charts):  # A first release has no installations.
        return []
    changes: list[CRDChange] = []
    for chart in (*new.manifests.charts, None):
        copies = list(filter(chart_directory, new.copies_in(chart, name)))
        previous = _previous_chart(old, new, chart) if chart else None
        if previous and previous.file not in old.manifests.used and previous.file in _newly_unrendered(new, old):
            continue  # The old chart has failed to render, so the CRDs that it installed are unknown.
        if chart and previous:
            upgrade = ChartUpgrade(name, old.copies_in(previous, name), copies)
            if upgrade.old and not copies and chart.file in _newly_unrendered(old, new):
                changes.append(_uncertain_removal(upgrade, is_rendered=chart.overlay in new.rendered))
            else:
                changes += upgrade.changes(is_changed=is_changed)
        elif chart and old.manifests.charts:
            changes += _deletions_if_renamed(old, new, chart, name)
        elif copies:
            changes += ChartUpgrade(name, old.copies.get(name, []), copies).changes(is_changed=is_changed)
    return list(dict.fromkeys(changes))


def _uncertain_removal(upgrade: ChartUpgrade, *, is_rendered: bool) -> CRDChange:
    """Return the change for a CRD that is missing from a new chart which was rendered only in part, or not at all.

    If the chart's own templates were rendered (``is_rendered``), a deletion is still reported, with a caveat. For
    example, an unrelated dependency that is not downloaded must not hide that the CRD's template was removed.
    """
    deletion = upgrade.deletion()
    if deletion is None or not is_rendered:
        return CRDChange(upgrade.name, None, ROOT, Verdict.REVIEW, _MAYBE_REMOVED)
    return replace(deletion, message=f"unless it has moved to a part that is not rendered, {deletion.message}")


def _deletions_if_renamed(old: Revision, new: Revision, chart: RenderedChart, name: str) -> Iterator[CRDChange]:
    """Yield the deletions of a CRD that happen if the added ``chart`` is a removed chart under a new name.

    For example, the chart ``app`` is split into ``operator`` and ``crds``. Upgrading an installation of ``app`` to
    ``operator`` deletes the CRD. The files do not say which chart users upgrade to, so the verdict is review.
    """
    if name not in new.documents:
        return  # `diff_revisions` reports the removal as breaking, whether or not a chart was renamed.
    previous = {other: _previous_chart(old, new, other) for other in new.manifests.charts}
    added = [other for other in previous if previous[other] is None]
    removed = [other for other in old.manifests.charts if other not in previous.values()]
    copies = new.copies_in(chart, name)
    if not copies and len(added) <= len(removed) and any(new.copies_in(other, name) for other in added):
        return  # Each chart has probably just been renamed, and the CRD belongs to another one.
    for candidate in removed:
        if deletion := ChartUpgrade(name, old.copies_in(candidate, name), copies).deletion():
            message = f"if the chart {candidate.name} was renamed to {chart.name}, {deletion.message}"
            yield replace(deletion, verdict=Verdict.REVIEW, message=message)


def _previous_chart(old: Revision, new: Revision, chart: RenderedChart) -> RenderedChart | None:
    """Return the old chart that users upgrade to the new ``chart``, or None if the chart is added.

    If neither revision has more than one chart, the two are paired even after a rename. Otherwise the old chart must
    have the same name or the same overlay. Several can qualify, such as ``stable/app`` and ``edge/app``, or one chart
    that was rendered with several values files. The closest in name, path and then values is chosen.
    """
    candidates = old.manifests.charts
    if any(len({other.file for other in revision.manifests.charts}) > 1 for revision in (old, new)):
        candidates = [other for other in candidates if other.name == chart.name or other.overlay == chart.overlay]

    def similarity(other: RenderedChart) -> tuple[int, ...]:
        shared_names = set(Path(chart.overlay.path).parts) & set(Path(other.overlay.path).parts)
        return (
            other.name == chart.name,
            other.overlay.path == chart.overlay.path,
            len(shared_names),
            other.overlay.variant == chart.overlay.variant,
        )

    return max(candidates, key=similarity, default=None)
