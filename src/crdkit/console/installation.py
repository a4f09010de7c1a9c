"""Installs the manifests of ``crdkit ui``, and installs what has changed each time that a file is saved."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple, override

from crdkit.apiextensions.crd.model import CRD
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.shortening import listed
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at, string_at
from crdkit.apiserver.resources.registry import Registry
from crdkit.checkers.dry_run.cluster import TargetCluster
from crdkit.checkers.dry_run.crd import InternalCRD
from crdkit.checkers.dry_run.result import ValidationResult
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.parse.documents import Document, Input, objects
from crdkit.checkers.manifests.parse.identity import ObjectKey, display_name, object_key
from crdkit.checkers.manifests.parse.origin import PLAIN, Origin
from crdkit.checkers.public import hook_events, is_stored
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject
from crdkit.checkers.validate.applier import Applier
from crdkit.console.crd_removal import custom_resources, needs_replacement, remove_crd
from crdkit.testing.installation.installer import Installer
from crdkit.testing.installation.order import is_crd

if TYPE_CHECKING:
    from crdkit.simulation.simulation import Simulation


class _Applied(NamedTuple):
    """A manifest that the server has accepted. For a custom resource, ``crd`` is its CRD at that time."""

    document: Document
    response: ValidationResult
    crd: CRD | None


class Installation:
    """Installs manifests repeatedly. A problem is reported, and does not keep the other objects from being applied.

    An unchanged manifest is not sent again, so that the changes which clients have made to its object survive.
    No custom resource is deleted with its CRD unless the files have created it.
    """

    def __init__(self, registry: Registry, simulation: Simulation | None) -> None:
        self.registry = registry
        self.simulation = simulation
        self._cluster = TargetCluster(registry)
        self._applied: dict[bytes, _Applied] = {}
        """The accepted manifests that the files still have, by their JSON text."""
        self._manifests: dict[ObjectKey, list[bytes]] = {}
        """The JSON text of each manifest of an object, at the last update that had one."""
        self._crds: dict[ObjectKey, Document] = {}
        """The CRDs that came from the files. No others are ever deleted."""
        self._created: set[str] = set()
        """The UIDs of the objects that the files have created."""
        self._finished_hooks: set[bytes] = set()
        """The JSON text of each hook that had no error."""
        self._was_stored: dict[ObjectKey, bool] = {}
        """Whether each object existed before its first update. A hook cannot rely on what an update has created."""
        self.report = Report()
        """The findings of the last update."""
        self.documents: dict[Subject, Document] = {}
        """The manifest of each subject of those findings, unless it is malformed."""

    async def update(self, inputs: Sequence[Input]) -> None:
        """Install the manifests that are new, have changed or were rejected, and report the problems of all."""
        applier = Applier(self.registry, FieldValidation.WARN, webhooks=False)  # An earlier one knows removed kinds.
        applier.cluster = self._cluster
        malformed = [item for item in inputs if not isinstance(item.document, Document)]
        self.report, _ = await applier.send(malformed)
        self.documents = {}
        documents = list(objects(inputs))
        for document in documents:
            self._was_stored.setdefault(object_key(document.value), is_stored(self.registry, document))
        await self._drop_outdated(documents, {item.file for item in malformed})
        self._drop_overwritten(documents)

        hooks = list(filter(hook_events, documents))
        charts = {hook.origin for hook in hooks if _content(hook) not in self._finished_hooks}
        installer = _Installer(self, applier, charts)
        installer.unchanged_charts = {hook.origin for hook in hooks} - charts
        steps = installer.steps(documents, exists=lambda document: self._was_stored[object_key(document.value)])
        for hook, message, _ in (await installer.install(steps)).hook_failures:
            self._fail(hook, message)
        errors = {finding.subject for finding in self.report.findings if finding.severity is Severity.ERROR}
        failed = [document for subject, document in self.documents.items() if subject in errors]
        self._finished_hooks = set(map(_content, hooks)) - set(map(_content, failed))

    async def _drop_outdated(self, documents: Sequence[Document], malformed_files: set[str]) -> None:
        """Forget the manifests that have changed or gone, and delete the CRDs that have gone or cannot be updated."""
        keys, contents = {object_key(document.value) for document in documents}, set(map(_content, documents))

        def is_unreadable(old: Document) -> bool:  # An error in any file may keep an overlay from being rendered.
            is_affected = old.file in malformed_files or (bool(malformed_files) and old.origin != PLAIN)
            return is_affected and object_key(old.value) not in keys

        self._applied = {
            content: old for content, old in self._applied.items() if content in contents or is_unreadable(old.document)
        }
        for key, crd in list(self._crds.items()):
            is_gone = key not in keys and not is_unreadable(crd) and not _has_misspelled_copy(crd, documents)
            if is_gone and await self._remove_crd(crd):
                del self._crds[key]
        unchanged = {object_key(old.document.value) for old in self._applied.values()}
        for crd in filter(is_crd, documents):
            # Of two manifests for one CRD, the rejected one must not replace the other at every update.
            is_changed = object_key(crd.value) in self._crds.keys() - unchanged
            if is_changed and await needs_replacement(self.registry, crd.value):
                await self._remove_crd(crd)

    def _drop_overwritten(self, documents: Sequence[Document]) -> None:
        """Forget all manifests of an object if one has come, changed or gone, since each overwrites the others."""
        by_key = grouped(documents, lambda document: object_key(document.value))
        manifests = {key: list(map(_content, same)) for key, same in by_key.items()}
        for key, contents in manifests.items():
            if contents != self._manifests.get(key):
                for content in contents:
                    self._applied.pop(content, None)
        self._manifests |= manifests

    async def _remove_crd(self, crd: Document) -> bool:
        """Delete a CRD, or report why not. Return whether it is gone."""
        try:
            stored = custom_resources(self.registry, crd.value)
            others = [obj for obj in stored if obj["metadata"]["uid"] not in self._created]
            if not others:
                await remove_crd(self.registry, crd.value)
                return True
            cause = f"it has custom resources that did not come from the files: {listed(map(display_name, others))}"
        except (StatusError, TimeoutError) as error:
            cause = str(error) or "its finalizers have not finished"
        self._fail(crd, f"the earlier {display_name(crd.value)} cannot be deleted: {cause}")
        return False

    async def send(self, applier: Applier, charts: set[Origin], documents: Sequence[Document]) -> list[JsonObject]:
        """Report on all ``documents``, send those that need it, and return the objects that were stored."""
        sent: dict[int, bool] = {}  # Whether the object existed before.

        def known(number: int) -> ValidationResult | None:
            response = self._known_response(documents[number], charts)
            if response is None:
                sent[number] = is_stored(self.registry, documents[number])
            return response

        report, responses = await applier.send([Input(document.file, document) for document in documents], known)
        self.report.findings += report.findings
        self.report.objects |= report.objects
        self.report.skip_reasons |= report.skip_reasons
        self.documents |= {finding.subject: documents[finding.subject.number] for finding in report.findings}
        stored = [subject for subject in report.objects if subject.number in sent]
        for subject in stored:
            document = documents[subject.number]
            self._applied[_content(document)] = _Applied(document, responses[subject], self._crd_of(document))
            if not sent[subject.number]:
                self._created.add(self._cluster.uid_of(document.value))
            if is_crd(document) and not self._was_stored[key := object_key(document.value)]:
                self._crds[key] = document
        return [report.objects[subject] for subject in stored]

    def _known_response(self, document: Document, charts: set[Origin]) -> ValidationResult | None:
        """Return what to report for a manifest that need not be sent, or else None.

        The hooks of the ``charts`` run again. They may need or delete the other objects, so missing ones are sent too.
        """
        applied, crd = self._applied.get(_content(document)), self._crd_of(document)
        if document.origin in charts and (hook_events(document) or not is_stored(self.registry, document)):
            return None
        if applied is None:
            return None
        if crd is None or applied.crd is None or crd.revision == applied.crd.revision:
            return applied.response
        if crd.uid != applied.crd.uid:  # The object was deleted with the earlier CRD.
            return None
        response = InternalCRD(crd, []).admit(document.value)
        has_gained_field = not set(applied.response.unknown_paths) <= set(response.unknown_paths)
        return None if response.accepted and has_gained_field else response

    def _crd_of(self, document: Document) -> CRD | None:
        resource = self._cluster.find(document.value)
        return self.registry.crds.get(str(resource.info.group_resource)) if resource else None

    def _fail(self, document: Document, message: str) -> None:
        subject = Subject(document.file, len(self.report.findings))  # The message names the object.
        self.report.findings.append(Finding(subject, document.line(), Severity.ERROR, "", message))
        self.documents[subject] = document


class _Installer(Installer):
    """Runs one update of an installation. The hooks of the ``charts`` run again."""

    keeps_going = True

    def __init__(self, installation: Installation, applier: Applier, charts: set[Origin]) -> None:
        super().__init__(installation.registry, installation.simulation)
        self._installation = installation
        self._applier = applier
        self._charts = charts

    @override
    async def send(self, documents: Sequence[Document]) -> list[JsonObject]:
        return await self._installation.send(self._applier, self._charts, documents)


def _has_misspelled_copy(crd: Document, documents: Sequence[Document]) -> bool:
    """Return whether the file of a CRD has a manifest with its ``spec``, as after a typo in ``kind`` or ``name``."""

    def defined(document: Document) -> tuple[str, JsonObject]:
        return string_at(document.value, "spec", "group"), mapping_at(document.value, "spec", "names")

    return any(document.file == crd.file and defined(document) == defined(crd) for document in documents)


def _content(document: Document) -> bytes:
    return json.encode(document.value)
