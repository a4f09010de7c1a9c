"""Predicts what ``helm upgrade`` does to a CRD, if it does not simply apply it.

A release consists of the rendered templates that are not hooks. An upgrade has these steps:

1. It fails if a CRD joins the release, and already exists without Helm's ownership metadata.
2. It runs the ``pre-upgrade`` hooks. Helm 4 applies a hook. Helm 3 creates it, and so fails if the CRD exists.
3. It applies the release, and deletes the CRDs that have left it, unless they have the keep policy in the cluster.
4. It runs the ``post-upgrade`` hooks.

It ignores all other hooks and the ``crds`` directory. The delete policy of a hook never applies to a CRD.
"""

from collections.abc import Iterator, Sequence
from pathlib import PurePosixPath
from typing import Final

from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at, string_at
from crdkit.checkers.diff.changes import CRDChange, Verdict
from crdkit.checkers.manifests.find import files, git, sources
from crdkit.checkers.manifests.find.files import CHART
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.hooks import HOOK
from crdkit.checkers.manifests.render.helm.ownership import MANAGED_BY, RELEASE_NAME, RELEASE_NAMESPACE

_RESOURCE_POLICY: Final = "helm.sh/resource-policy"
_DIRECTORIES: Final = ("crds", "templates")
"""The directories of a chart from which Helm installs CRDs. An upgrade treats the two differently."""


@record
class ChartUpgrade:
    """The manifests of the CRD ``name`` in the ``old`` and the ``new`` version of one chart. Either list may be empty.

    If the old chart is unknown, ``old`` has the CRD from a plain file or a cluster. A manifest with ``is_create_only``
    is used only by a new installation, like a file in ``crds``.
    """

    name: str
    old: Sequence[Document]
    new: Sequence[Document]

    def changes(self, *, is_changed: bool) -> Iterator[CRDChange]:
        """Yield a change if the upgrade deletes the CRD or fails, or if it skips a CRD that is new or changed."""
        if deletion := self.deletion():
            yield deletion
        elif message := self._failure() or self._omission(is_changed=is_changed):
            yield CRDChange(self.name, None, ROOT, Verdict.REVIEW, message)

    @property
    def _existing(self) -> list[Document]:
        """The old manifests that have created the CRD in an existing installation."""
        return list(filter(is_created_by_install, self.old))

    def _hooks(self, *events: str) -> list[Document]:
        """Return the new manifests that the upgrade renders as hooks for any of ``events``, such as ``pre-upgrade``."""
        return [
            document for document in self.new if not document.is_create_only and _hook_events(document) & set(events)
        ]

    def _deletes(self) -> bool:
        """Return whether the CRD leaves the release without having the keep policy in the cluster.

        A ``pre-upgrade`` hook is applied before the deletion, so its annotations count instead of the old template's.
        """
        released = [document for document in self.old if _is_in_release(document) or _owning_release(document)]
        if not released or any(map(_is_in_release, self.new)):
            return False
        in_cluster = self._hooks("pre-upgrade") or released
        return any(_annotations(document).get(_RESOURCE_POLICY) != "keep" for document in in_cluster)

    def deletion(self) -> CRDChange | None:
        """Return the change for the deletion of the CRD, or None if the upgrade does not delete it.

        The deletion of a CRD from a cluster only needs review, because its release may use a different chart.
        """
        if not self._deletes():
            return None
        remedy = f"first release the template with the annotation {_RESOURCE_POLICY}: keep"
        if not self.new:
            cause = "the chart no longer renders the CRD"
        elif chart_directory(self.new[0]) == "crds":
            cause = "the CRD moved from the chart's templates to crds/"
        elif _hook_events(self.new[0]):
            cause = "the CRD became a hook"
            remedy = f"remove the annotation {HOOK}"
        else:
            cause = "the chart renders the CRD only for a new installation"
            remedy = "render it for upgrades too"
        message = f"{cause}, so helm upgrade deletes it with all its objects; {remedy}"
        if any(map(_is_in_release, self.old)):
            return CRDChange(self.name, None, ROOT, Verdict.BREAKING, message)
        release = next(filter(None, map(_owning_release, self.old)))
        return CRDChange(self.name, None, ROOT, Verdict.REVIEW, f"if the release {release} uses this chart, {message}")

    def _failure(self) -> str:
        """Return why the upgrade fails, or an empty string."""
        existing = self._existing
        if existing and self._hooks("pre-upgrade", "post-upgrade"):
            return (
                'the CRD is an upgrade hook, so helm upgrade fails with "already exists" in Helm 3; '
                "have users install and upgrade with Helm 4"
            )
        if existing and any(map(_is_in_release, self.new)) and all(map(_lacks_ownership, existing)):
            place = "hooks" if _hook_events(existing[0]) else "crds/"
            return (
                f"the CRD moved from the chart's {place} to its templates, so helm upgrade fails with "
                '"invalid ownership metadata"; have users upgrade with --take-ownership'
            )
        return ""

    def _omission(self, *, is_changed: bool) -> str:
        """Return why existing installations do not get the new CRD, or an empty string."""
        if any(map(_is_in_release, self.new)) or self._hooks("pre-upgrade", "post-upgrade"):
            return ""
        if self._existing and is_changed:
            effect = "keep the old CRD, which prunes any new fields"
        elif not self._existing and any(map(is_created_by_install, self.new)):
            effect = "do not get this CRD"
        else:
            return ""
        if not self.new:
            skipped = "a CRD that has left the chart"
        elif chart_directory(self.new[0]) == "crds":
            skipped = "the chart's crds/ directory"
        elif self.new[0].is_create_only:
            skipped = "a template that renders only for a new installation"
        else:
            skipped = "hooks other than pre-upgrade and post-upgrade"
        return f"helm upgrade skips {skipped}, so existing installations {effect}; have users apply the CRDs first"


def is_created_by_install(document: Document) -> bool:
    """Return whether installing a manifest's chart or file creates the CRD.

    It does, unless the manifest is a hook for other events only, such as ``helm.sh/hook: test``.
    """
    events = _hook_events(document)
    return not events or bool(events & {"pre-install", "post-install"})


def chart_directory(document: Document) -> str:
    """Return ``crds`` or ``templates`` for a CRD in that directory of a chart, or else an empty string."""
    if document.template:
        return "crds" if document.is_in_crds_directory else "templates"
    # The user may have named the directory or the file instead of the chart.
    if sources.is_remote(document.file):
        return ""
    if git.is_revision_path(document.file):
        revision, _, path = document.file.partition(":")
        prefix = "./" if path.startswith("./") else ""
        for parent in PurePosixPath(path).parents:
            if parent.name in _DIRECTORIES and git.exists(f"{revision}:{prefix}{parent.with_name(CHART)}"):
                return parent.name
        return ""
    for directory in files.absolute(document.file).parents:
        if directory.name in _DIRECTORIES and directory.with_name(CHART).is_file():
            return directory.name
    return ""


def _annotations(document: Document) -> JsonObject:
    return mapping_at(document.value, "metadata", "annotations")


def _hook_events(document: Document) -> set[str]:
    """Return the events for which a CRD is a hook. Only a template can be one."""
    annotations = _annotations(document)
    if HOOK not in annotations or chart_directory(document) != "templates":
        return set()
    return {event.strip().lower() for event in string_at(annotations, HOOK).split(",")}


def _is_in_release(document: Document) -> bool:
    """Return whether a manifest is in the Helm release: a template that is neither a hook nor for installs only."""
    return (
        not document.is_create_only and HOOK not in _annotations(document) and chart_directory(document) == "templates"
    )


def _owning_release(document: Document) -> str:
    """Return the Helm release in the annotations of a CRD, such as one from a cluster. A CRD in a chart gives ""."""
    return "" if chart_directory(document) else string_at(_annotations(document), RELEASE_NAME)


def _lacks_ownership(document: Document) -> bool:
    """Return whether a chart installs a CRD without the metadata that lets a release adopt it.

    If such a CRD moves into the templates, the upgrade fails, since Helm refuses to take over a foreign object.
    """
    if _is_in_release(document) or not chart_directory(document):
        return False
    is_labeled = string_at(document.value, "metadata", "labels", MANAGED_BY) == "Helm"
    return not (is_labeled and {RELEASE_NAME, RELEASE_NAMESPACE} <= _annotations(document).keys())
