"""Installs the manifests of ``crdkit ui``, and installs what has changed each time that a file is saved."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.registry import Registry
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.documents import Document, Input, objects
from crdkit.checkers.manifests.identity import ObjectKey, defined_kind, group_kind, object_key
from crdkit.checkers.public import hook_events, is_stored
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject
from crdkit.checkers.validate.applier import Applier
from crdkit.testing.installation.installer import Installer
from crdkit.testing.installation.order import is_crd
from crdkit.testing.installation.steps import Delete

if TYPE_CHECKING:
    from crdkit.simulation.simulation import Simulation


class Installation:
    """Installs manifests repeatedly. A problem is reported, and does not keep the other objects from being applied.

    An unchanged manifest is not sent again, so that the changes which clients have made to its object survive.
    """

    def __init__(self, registry: Registry, simulation: Simulation | None) -> None:
        self._registry = registry
        self._simulation = simulation
        self._applier = Applier(registry, FieldValidation.WARN, webhooks=False)
        self._applied: set[bytes] = set()
        """The JSON text of each manifest that was applied without findings."""
        self._was_stored: dict[ObjectKey, bool] = {}
        """Whether each object existed before its first update. A hook cannot rely on what an update has created."""
        self.report = Report()
        """The findings of the last update."""
        self.documents: dict[Subject, Document] = {}
        """The manifest of each subject of those findings, unless it is malformed."""

    async def update(self, inputs: Sequence[Input]) -> None:
        """Install the manifests that are new, have changed or had findings."""
        self.report, _ = await self._applier.send([item for item in inputs if not isinstance(item.document, Document)])
        self.documents = {}
        self._applier.unusable_crds.clear()
        documents = list(objects(inputs))
        outdated = self._outdated(documents)

        async def send(batch: Sequence[Document]) -> list[JsonObject]:
            return await self._send([document for document in batch if _content(document) in outdated])

        installer = Installer(self._registry, self._simulation, send, self._fail)
        for document in documents:
            self._was_stored.setdefault(object_key(document.value), is_stored(self._registry, document))
        steps = installer.steps(documents, exists=lambda document: self._was_stored[object_key(document.value)])
        steps = [step for step in steps if not isinstance(step, Delete) or _content(step.hook) in outdated]
        await installer.install(steps)
        self._applied = set(map(_content, documents)) - set(map(_content, self.documents.values()))

    async def _send(self, documents: Sequence[Document]) -> list[JsonObject]:
        report, _ = await self._applier.send([Input(document.file, document) for document in documents])
        self.report.findings += report.findings
        self.report.objects |= report.objects
        self.documents |= {finding.subject: documents[finding.subject.number] for finding in report.findings}
        return list(report.objects.values())

    def _fail(self, document: Document, message: str) -> None:
        subject = Subject(document.file, len(self.report.findings))  # The message names the object.
        self.report.findings.append(Finding(subject, document.line(), Severity.ERROR, "", message))
        self.documents[subject] = document

    def _outdated(self, documents: Sequence[Document]) -> set[bytes]:
        """Return the content of the manifests to install.

        Besides the changed ones, these are the custom resources of a changed CRD, and a whole chart with a changed
        hook, since hooks may need or delete its other objects. CRDs are included because the applier needs their kinds.
        """
        changed = [document for document in documents if _content(document) not in self._applied]
        kinds = {defined_kind(document.value) for document in changed if is_crd(document)}
        charts = {document.origin for document in changed if hook_events(document)}
        affected = [
            item for item in documents if is_crd(item) or group_kind(item.value) in kinds or item.origin in charts
        ]
        return set(map(_content, (*changed, *affected)))


def _content(document: Document) -> bytes:
    return json.encode(document.value)
