"""Reports the changes to CRDs that ``helm upgrade`` leaves out.

Helm creates the CRDs in a chart's ``crds`` directory when it installs the chart, and never touches them again.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import PurePosixPath

from crdkit.checkers.diff.changes import Change, Verdict
from crdkit.checkers.manifests import files, git, sources
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.renderers.helm.charts import CHART


def helm_changes(name: str, copies: Sequence[Document], *, is_added: bool) -> list[Change]:
    """Return a change to review if an added or changed CRD does not reach the existing installations of a chart.

    ``copies`` are the CRD's manifests in the new release.
    """
    if not any(map(_is_install_only, copies)):
        return []
    effect = "do not get this CRD" if is_added else "keep the old CRD, which prunes any new fields"
    message = (
        f"helm upgrade skips the chart's crds/ directory, so existing installations {effect}; "
        "have users apply the CRDs first, or ship them as templates"
    )
    return [Change(name, None, ".", Verdict.REVIEW, message)]


def _is_install_only(document: Document) -> bool:
    """Return whether a CRD is in a chart's ``crds`` directory."""
    if document.template:
        return document.is_in_crds_directory
    # The user may have named the directory or the file instead of the chart.
    if sources.is_remote(document.file):
        return False
    if git.is_revision_path(document.file):
        revision, _, path = document.file.partition(":")
        parents = [parent for parent in PurePosixPath(path).parents if parent.name == "crds"]
        prefix = "./" if path.startswith("./") else ""
        return any(git.exists(f"{revision}:{prefix}{parent.with_name(CHART)}") for parent in parents)
    directories = [parent for parent in files.absolute(document.file).parents if parent.name == "crds"]
    return any(files.is_file(directory.with_name(CHART)) for directory in directories)
