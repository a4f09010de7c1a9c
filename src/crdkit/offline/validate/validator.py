"""Validation of a set of manifests, as if they were applied to a cluster with the CRDs among them installed."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import field
from typing import Final, NamedTuple

from crdkit.crd import model
from crdkit.meta.records import record
from crdkit.meta.types import JsonObject
from crdkit.meta.version import DEFAULT, KubeVersion
from crdkit.offline.dry_run.crd import CRD, NeedsWebhook, is_crd, validate_crd
from crdkit.offline.dry_run.result import ValidationResult
from crdkit.offline.dry_run.write import DEFAULT_NAMESPACE, FieldValidation
from crdkit.offline.manifests import lines
from crdkit.offline.manifests.documents import Document, DocumentError, Input
from crdkit.offline.report.findings import Finding, Report, Severity, Subject

API_VERSION: Final = "apiextensions.k8s.io/v1"
_V1BETA1: Final = "apiextensions.k8s.io/v1beta1"
_SHARED_FIELD_PATHS: Final = {
    "spec.validation": "spec.versions[0].schema",
    "spec.subresources": "spec.versions[0].subresources",
    "spec.additionalPrinterColumns": "spec.versions[0].additionalPrinterColumns",
    "spec.selectableFields": "spec.versions[0].selectableFields",
}
"""Maps the error path of a field that all versions share to that field's location in a v1 manifest."""


@record
class Settings:
    """Options of a validation run."""

    kube: KubeVersion = DEFAULT
    validation: FieldValidation = FieldValidation.STRICT
    strict_kinds: bool = False


class ObjectKey(NamedTuple):
    """The identity by which an object is matched with its previous state."""

    group: str
    kind: str
    namespace: str
    name: str


class ValidCRD(NamedTuple):
    """A valid CRD and its location in the input."""

    document: Document
    subject: Subject
    stored: model.CRD


@record(frozen=False)
class _CRDIndex:
    """The usable CRDs, and the reason why each other one is unusable, by group and kind."""

    crds: dict[tuple[str, str], CRD] = field(default_factory=dict)
    unusable: dict[tuple[str, str], str] = field(default_factory=dict)


def validate(
    inputs: Iterable[Input],
    settings: Settings,
    *,
    against: Iterable[Input] = (),
    advance: Callable[[], None] = lambda: None,
) -> Report:
    """Validate each document as a create, or as an update if ``against`` contains the same object.

    Modifies the documents' values. ``advance`` is called after each document.
    """
    validator = Validator(settings)
    validator.add_existing(against)
    objects = []
    for item in inputs:
        if (document := validator.add(item)) is None:
            advance()
        else:
            objects.append(document)
    for document in objects:
        validator.validate_object(document)
        advance()
    return validator.report


class Validator:
    """The state of one validation run. Add all inputs first, so that every CRD is known, then validate the objects."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.report = Report()
        self.valid_crds: list[ValidCRD] = []
        self._subject_count = 0
        self._index = _CRDIndex()
        self._old_objects: dict[ObjectKey, JsonObject] = {}
        self._old_crds: dict[str, JsonObject] = {}

    def add_existing(self, against: Iterable[Input]) -> None:
        """Record the objects and CRDs that the inputs update. Invalid CRDs are ignored."""
        for file, document in against:
            if isinstance(document, DocumentError):
                self._report_parse_error(file, document)
            elif not is_crd(document.value):
                self._old_objects[_key(document.value)] = document.value
            elif document.value.get("apiVersion") == API_VERSION:
                result = validate_crd(document.value, self.settings.kube)
                if result.object is not None:
                    crd = self._register(result)
                    self._old_crds[crd.name] = crd.stored.raw

    def add(self, item: Input) -> Document | None:
        """Validate a CRD or report a parse error. Return any other document, to be passed to `validate_object`."""
        file, document = item
        if isinstance(document, DocumentError):
            self._report_parse_error(file, document)
            return None
        if not is_crd(document.value):
            return document
        self._validate_crd(document)
        return None

    def _report_parse_error(self, file: str, error: DocumentError) -> None:
        subject = self._new_subject(file, "")
        self.report.findings.append(Finding(subject, error.line, Severity.ERROR, "", str(error)))

    def _validate_crd(self, document: Document) -> None:
        subject = self._subject(document)
        if document.value.get("apiVersion") != API_VERSION:
            self._report_unserved_api(document, subject)
            return
        old = self._old_crds.get(_key(document.value).name)
        result = validate_crd(document.value, self.settings.kube, old=old)
        self._report_result(document, subject, result, _manifest_path)
        if result.object is None:
            self._index.unusable[_group_kind(document.value)] = "is invalid"
        else:
            self.valid_crds.append(ValidCRD(document, subject, self._register(result).stored))

    def _register(self, result: ValidationResult) -> CRD:
        crd = CRD.from_result(result, self.settings.kube)
        self._index.crds[crd.group, crd.kind] = crd
        self._index.unusable.pop((crd.group, crd.kind), None)
        return crd

    def _report_unserved_api(self, document: Document, subject: Subject) -> None:
        """Report a CRD with an apiVersion that Kubernetes does not serve."""
        message = f'no matches for kind "CustomResourceDefinition" in version "{document.value.get("apiVersion")}"'
        if document.value.get("apiVersion") == _V1BETA1:
            message += " (run crdkit upgrade to convert it to v1)"
        self.report.findings.append(
            Finding(subject, document.line("apiVersion"), Severity.ERROR, "apiVersion", message)
        )
        self._index.unusable[_group_kind(document.value)] = "has an unsupported apiVersion"

    def validate_object(self, document: Document) -> None:
        """Validate an object against its CRD. Without a CRD, count it as skipped or report an error."""
        key = _key(document.value)
        crd = self._index.crds.get(key[:2])
        if crd is None:
            self._report_unknown_kind(document, key)
            return
        subject = self._subject(document, namespaced=crd.namespaced)
        self._report_result(document, subject, self._dry_run(crd, document, subject, key))

    def _dry_run(self, crd: CRD, document: Document, subject: Subject, key: ObjectKey) -> ValidationResult:
        validation = (
            FieldValidation.IGNORE if self.settings.validation is FieldValidation.IGNORE else FieldValidation.WARN
        )
        old = self._old_objects.get(key) if key.name else None  # an object with only generateName is always new
        if old is not None:
            try:
                return crd.admit(document.value, old, field_validation=validation)
            except (NeedsWebhook, ValueError) as error:
                message = f"validated as a create, not an update: {error}"
                self.report.findings.append(
                    Finding(subject, document.line("apiVersion"), Severity.WARNING, "", message)
                )
        return crd.admit_in_place(document.value, field_validation=validation)

    def _report_unknown_kind(self, document: Document, key: ObjectKey) -> None:
        subject = self._subject(document)
        kind = key.kind + (f".{key.group}" if key.group else "")
        if not key.kind:
            self._report_error(document, subject, "", "Object 'Kind' is missing")
        elif not document.value.get("apiVersion"):
            self._report_error(document, subject, "", "Object 'apiVersion' is missing")
        elif reason := self._index.unusable.get(key[:2]):
            self.report.skip(subject, f"the CRD for {kind} {reason}")
        elif self.settings.strict_kinds:
            message = f'no matches for kind "{key.kind}" in version "{document.value.get("apiVersion")}"'
            self._report_error(document, subject, "apiVersion", message)
        else:
            self.report.skip(subject, f"no CRD for {kind}")

    def _report_error(self, document: Document, subject: Subject, path: str, message: str) -> None:
        self.report.checked.append(subject)
        self.report.findings.append(Finding(subject, document.line(path), Severity.ERROR, path, message))

    def _subject(self, document: Document, *, namespaced: bool = False) -> Subject:
        return self._new_subject(document.file, display_name(document.value, namespaced=namespaced))

    def _new_subject(self, file: str, name: str) -> Subject:
        self._subject_count += 1
        return Subject(file, self._subject_count, name)

    def _report_result(
        self,
        document: Document,
        subject: Subject,
        result: ValidationResult,
        translate: Callable[[Document, str], str] | None = None,
    ) -> None:
        report, validation = self.report, self.settings.validation
        report.checked.append(subject)
        for duplicate in document.duplicates if validation is not FieldValidation.IGNORE else ():
            report.findings.append(Finding(subject, duplicate.line, self._field_severity, "", duplicate.message))
        for error in result.errors:
            path = lines.error_path(error.path, error.message)
            line = document.line(translate(document, path) if translate else path)
            report.findings.append(Finding(subject, line, Severity.ERROR, error.path, error.message))
        for path in result.unknown_fields if validation is not FieldValidation.IGNORE else ():
            report.findings.append(
                Finding(subject, document.line(path), self._field_severity, path, f'unknown field "{path}"')
            )
        unknown = {f'unknown field "{path}"' for path in result.unknown_fields}
        for message in result.warnings:
            if message not in unknown:
                report.findings.append(Finding(subject, document.line(), Severity.WARNING, "", message))

    @property
    def _field_severity(self) -> Severity:
        return Severity.ERROR if self.settings.validation is FieldValidation.STRICT else Severity.WARNING


def display_name(value: JsonObject, *, namespaced: bool = False) -> str:
    """Return an object's name for reports (``CronTab default/nightly``), or "" if it has neither kind nor name."""
    metadata = value.get("metadata")
    metadata = metadata if isinstance(metadata, dict) else {}
    if not (value.get("kind") or metadata.get("name")):
        return ""
    name = metadata.get("name") or f"{metadata.get('generateName') or ''}*"
    namespace = metadata.get("namespace") or (DEFAULT_NAMESPACE if namespaced else "")
    kind = value.get("kind") or "object"
    return f"{kind} {namespace}/{name}" if namespace else f"{kind} {name}"


def _key(value: JsonObject) -> ObjectKey:
    metadata = value.get("metadata")
    metadata = metadata if isinstance(metadata, dict) else {}
    group = str(value.get("apiVersion") or "").rpartition("/")[0]
    return ObjectKey(
        group,
        str(value.get("kind") or ""),
        str(metadata.get("namespace") or DEFAULT_NAMESPACE),
        str(metadata.get("name") or ""),
    )


def _group_kind(value: JsonObject) -> tuple[str, str]:
    """Return the group and kind that a possibly malformed CRD defines."""
    spec = value.get("spec")
    spec = spec if isinstance(spec, dict) else {}
    names = spec.get("names")
    return str(spec.get("group") or ""), str((names if isinstance(names, dict) else {}).get("kind") or "")


def _manifest_path(document: Document, path: str) -> str:
    """Translate the path in a CRD validation error to the corresponding path in the manifest."""
    for reported, actual in _SHARED_FIELD_PATHS.items():
        if path.startswith(reported) and reported.removeprefix("spec.") not in document.value["spec"]:
            return actual + path[len(reported) :]
    return path
