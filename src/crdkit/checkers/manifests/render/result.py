"""Defines `Manifests`, the result of reading a command's input, and adds its skipped files to a report."""

from dataclasses import field

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.checkers.manifests.parse.documents import Document, Input
from crdkit.checkers.manifests.parse.identity import ObjectKey, object_key
from crdkit.checkers.manifests.render.tree import RenderedChart, Unrendered
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject
from crdkit.checkers.report.unchecked import Reason, Unchecked


@record(frozen=False)
class Manifests:
    """The objects and parse errors in some sources.

    Each file is either ``used``, directly or by a renderer, or ``skipped`` with a reason. ``unrendered`` has the
    objects and directories that deploy more than the result contains.
    """

    inputs: list[Input] = field(default_factory=list)
    used: list[str] = field(default_factory=list)
    skipped: dict[str, Unchecked] = field(default_factory=dict)
    unrendered: list[Unrendered] = field(default_factory=list)
    charts: list[RenderedChart] = field(default_factory=list)
    notes: list[tuple[str, str]] = field(default_factory=list)
    """The warnings about git revisions, each as a ``REVISION:PATH`` and a message."""
    revisions: list[str] = field(default_factory=list)
    """The prefix, such as ``main:``, that the names of the files of each git revision have."""
    depends_on_version: bool = False
    """Whether another Kubernetes version could give other objects."""
    kube: KubeVersion = DEFAULT
    """The Kubernetes version for which the manifests were rendered."""
    fail_on_unchecked: bool = False
    """Whether unchecked input is reported as an error."""

    @property
    def warnings(self) -> list[Finding]:
        """The warnings about objects that are missing from the result."""
        entries = [(file, 1, message) for file, message in self.notes]
        for file, cause in self.skipped.items():
            if cause.is_warning:
                entries.append((file, 1, f"not checked: {cause.with_remedy()}"))
        for file, name, cause, line in self.unrendered:
            if cause.is_warning:
                entries.append((file, line, ": ".join(filter(None, ("not checked", name, cause.with_remedy())))))
        return [Finding(Subject(file, -1), line, Severity.WARNING, "", text) for file, line, text in entries]

    @property
    def hints(self) -> list[str]:
        """The advice for files that have Flux or Argo CD objects, which a report gives once."""
        if not any(entry.cause.reason is Reason.NEEDS_RENDERER for entry in self.unrendered):
            return []
        return ["What the Flux or Argo CD objects deploy was not checked. docs/guides/gitops.md shows how to do that."]

    @property
    def files(self) -> dict[str, Unchecked | None]:
        """Every file, with the reason why it was skipped, or None if it was used."""
        return self.skipped | dict.fromkeys(self.used)

    def add_to(self, report: Report) -> None:
        """Add the files and the warnings to a report. With ``fail_on_unchecked``, add errors instead of warnings."""
        report.files |= self.files
        report.add_release(self.kube)
        report.hints += [hint for hint in self.hints if hint not in report.hints]
        if not self.fail_on_unchecked:
            report.findings += self.warnings
            return
        for file, message in self.notes:
            report.add_partial(Subject(file, -1), Unchecked(Reason.OTHER_FINDING, message))
        for file, name, cause, line in self.unrendered:
            report.add_partial(Subject(file, -1, name, line), cause)
        reported = set(report.findings)
        report.findings += [error for error in report.unchecked_errors() if error not in reported]

    def distinct(self) -> list[Input]:
        """Return the inputs without the objects that repeat one of an earlier overlay in all but their metadata."""
        seen: dict[ObjectKey, list[Document]] = {}
        result = []
        for item in self.inputs:
            if isinstance(document := item.document, Document):
                earlier = seen.setdefault(object_key(document.value), [])
                if any(_is_copy(document, other) for other in earlier):
                    continue
                earlier.append(document)
            result.append(item)
        return result


def _is_copy(document: Document, other: Document) -> bool:
    """Return whether two manifests for one object are in different overlays, and differ at most in their metadata."""
    if document.origin.overlay == other.origin.overlay:
        return False
    return deep_equal(document.value | {"metadata": None}, other.value | {"metadata": None})
