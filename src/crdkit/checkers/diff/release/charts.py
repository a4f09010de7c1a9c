"""Reports what ``helm upgrade`` does to the CRDs of a chart, if it does not simply apply them.

Helm creates the CRDs in a chart's ``crds`` directory when it installs the chart, and never touches them again. Unlike
templates, they are not part of the release.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import PurePosixPath
from typing import Final

from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.diff.changes import Change, Verdict
from crdkit.checkers.manifests import files, git, sources
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.renderers.helm.charts import CHART

_RESOURCE_POLICY: Final = "helm.sh/resource-policy"


def moves_in_chart(name: str, old: Sequence[Document], new: Sequence[Document]) -> list[Change]:
    """Return a change if a CRD moves between a chart's templates and its ``crds`` directory.

    ``old`` and ``new`` are the CRD's manifests in the two releases.
    """
    old_templates = list(filter(_is_template, old))
    is_template = any(map(_is_template, new))
    if not is_template and not all(map(_is_kept, old_templates)) and any(map(_is_install_only, new)):
        message = (
            "the CRD moved from the chart's templates to crds/, so helm upgrade deletes it with all its objects; "
            f"first release the template with the annotation {_RESOURCE_POLICY}: keep"
        )
        return [Change(name, None, ROOT, Verdict.BREAKING, message)]
    if is_template and not old_templates and any(map(_is_install_only, old)):
        message = (
            "the CRD moved from the chart's crds/ to its templates, so helm upgrade fails with "
            '"invalid ownership metadata"; have users upgrade with --take-ownership'
        )
        return [Change(name, None, ROOT, Verdict.REVIEW, message)]
    return []


def skipped_by_upgrade(name: str, copies: Sequence[Document], *, is_added: bool) -> list[Change]:
    """Return a change to review if an added or changed CRD does not reach the existing installations of a chart.

    ``copies`` are the CRD's manifests in the new release.
    """
    if not any(map(_is_install_only, copies)):
        return []
    effect = "do not get this CRD" if is_added else "keep the old CRD, which prunes any new fields"
    message = (
        f"helm upgrade skips the chart's crds/ directory, so existing installations {effect}; "
        "have users apply the CRDs first"
    )
    return [Change(name, None, ROOT, Verdict.REVIEW, message)]


def _is_template(document: Document) -> bool:
    return bool(document.template) and not document.is_in_crds_directory


def _is_kept(document: Document) -> bool:
    """Return whether Helm keeps an object when it is no longer part of the release."""
    return string_at(document.value, "metadata", "annotations", _RESOURCE_POLICY) == "keep"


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
