"""Decides in which order manifests are applied, so that the result does not depend on the order of the files.

Each manifest becomes a `Step`. Its `Role` says why it is applied, and its `Stage` says when. *Context* is the objects
that affect others, such as CRDs, Namespaces and policies: every stage but the last.
"""

import enum
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import METADATA, ROOT, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at, string_at, value_at
from crdkit.apimachinery.meta.version import SUPPORTED, KubeVersion
from crdkit.apimachinery.scheme.kinds import SECRET, all_kinds
from crdkit.apiserver.trace import secrets
from crdkit.checkers.dry_run.cluster import without_metadata
from crdkit.checkers.manifests.parse import gitops, variables
from crdkit.checkers.manifests.parse.documents import Document, Input, objects
from crdkit.checkers.manifests.parse.identity import (
    GroupKind,
    ObjectKey,
    defined_kind,
    display_name,
    group_kind,
    is_crd,
    object_key,
    served_versions,
)
from crdkit.checkers.manifests.parse.origin import Overlay, Tool
from crdkit.checkers.manifests.render.helm.records import is_record
from crdkit.checkers.report.findings import Finding, Severity, Subject, field_text
from crdkit.checkers.responses.results import parse_finding
from crdkit.checkers.validate.crd_sources.library import CRDLibrary
from crdkit.checkers.validate.live.state import ClusterState


class Stage(enum.IntEnum):
    """The phases in which ``crdkit validate`` applies manifests to its in-memory cluster.

    The parameters of admission policies come first, after the CRDs and Namespaces that they need. Policies and bindings
    follow, so that they check everything later. ``PLUGIN_CONFIGURATION`` has the objects that admission plugins read,
    such as LimitRanges. All of these are stored. The remaining objects come last and are applied as dry runs.
    """

    PARAM_DEPENDENCY = enum.auto()
    PARAM = enum.auto()
    POLICY = enum.auto()
    BINDING = enum.auto()
    CRD_OR_NAMESPACE = enum.auto()
    PLUGIN_CONFIGURATION = enum.auto()
    DRY_RUN = enum.auto()


_ADMISSION: Final = "admissionregistration.k8s.io"
_NAMESPACE: Final = GroupKind("", "Namespace")
VALIDATING_POLICY: Final = GroupKind(_ADMISSION, "ValidatingAdmissionPolicy")
_STAGES: Final = {
    GroupKind(_ADMISSION, "MutatingAdmissionPolicy"): Stage.POLICY,
    VALIDATING_POLICY: Stage.POLICY,
    GroupKind(_ADMISSION, "MutatingAdmissionPolicyBinding"): Stage.BINDING,
    GroupKind(_ADMISSION, "ValidatingAdmissionPolicyBinding"): Stage.BINDING,
    GroupKind("apiextensions.k8s.io", "CustomResourceDefinition"): Stage.CRD_OR_NAMESPACE,
    _NAMESPACE: Stage.CRD_OR_NAMESPACE,
    GroupKind("", "LimitRange"): Stage.PLUGIN_CONFIGURATION,
    GroupKind("networking.k8s.io", "IngressClass"): Stage.PLUGIN_CONFIGURATION,
    GroupKind("node.k8s.io", "RuntimeClass"): Stage.PLUGIN_CONFIGURATION,
    GroupKind("scheduling.k8s.io", "PriorityClass"): Stage.PLUGIN_CONFIGURATION,
    GroupKind("storage.k8s.io", "StorageClass"): Stage.PLUGIN_CONFIGURATION,
}
"""The stage of each kind that affects other objects. Any other kind is a dry run, unless a policy reads it."""


class Role(enum.Enum):
    """Why a manifest is applied."""

    CHECKED = enum.auto()
    """It is in the input, and its findings are reported."""
    EXISTING = enum.auto()
    """It stands for an object that is already in the cluster: from ``--against``, or a CRD from ``--crds``."""
    CATALOG = enum.auto()
    """It is a CRD from a catalog, whose faults are not the user's."""
    CONTEXT = enum.auto()
    """It is in the input and is checked in another batch. Here it is stored only because it affects other objects."""


class Step(NamedTuple):
    """One manifest to apply during validation, and the phase in which to apply it."""

    stage: Stage
    role: Role
    key: ObjectKey
    subject: Subject
    document: Document
    has_variants: bool = False
    """Whether this is a CRD that is borrowed from another overlay, while a third overlay gives it other schemas."""
    previous: Document | None = None
    """The old version of an ordinary object, if this is an update. Old context has a step of its own instead."""

    def finding(self, path: FieldPath, message: str, severity: Severity = Severity.WARNING) -> Finding:
        """Return a finding at the line of a field. It cannot fail a run if the manifest is from the base revision."""
        line = self.document.line(path)
        return Finding(self.subject, line, severity, "", message, can_fail=not self.document.is_in_base)

    def field_finding(self, path: FieldPath, message: str) -> Finding:
        """Return a warning that also names the field before its message."""
        return replace(self.finding(path, message), field=field_text(path))

    @property
    def overlay(self) -> Overlay:
        """The overlay that the object belongs to."""
        return self.document.origin.overlay

    @property
    def is_input(self) -> bool:
        """Whether the manifest is from the input, as opposed to an object that is in the cluster beforehand."""
        return self.role in (Role.CHECKED, Role.CONTEXT)

    @property
    def is_context(self) -> bool:
        """Whether the object affects others, and so must be stored."""
        return self.stage is not Stage.DRY_RUN

    @property
    def is_webhook_configuration(self) -> bool:
        """Whether the object would make the server call a webhook."""
        return self.key.group_kind.group == _ADMISSION and self.key.group_kind.kind.endswith("WebhookConfiguration")


class Plan:
    """Decides in which order ``crdkit validate`` applies manifests. The ordered list is ``steps``.

    ``inputs`` holds the manifests to check, and ``against`` the objects that already exist in the cluster.
    ``library`` supplies the CRDs that neither of them includes. A live ``cluster`` has the scope of other kinds,
    and the namespace for the objects that name none.
    """

    def __init__(
        self,
        inputs: Sequence[Input],
        against: Sequence[Input],
        library: CRDLibrary,
        kube: KubeVersion,
        cluster: ClusterState | None = None,
    ) -> None:
        self._cluster = cluster
        self._inputs = [*inputs, *against]
        self.parse_errors: list[Finding] = []
        self.kinds: dict[GroupKind, list[str]] = {}
        """The apiVersions of each built-in kind and of each kind that a CRD defines."""
        self._namespaced: dict[GroupKind, bool] = dict(cluster.scopes()) if cluster else {}
        for kind in all_kinds(kube):
            self.kinds.setdefault(GroupKind(kind.group, kind.kind), []).append(kind.api_version)
            self._namespaced[GroupKind(kind.group, kind.kind)] = kind.namespaced
        written = [document.value for document in objects(inputs) if not document.origin.is_stream]
        self.patches = [patch for manifest in written for patch in gitops.patches(manifest)]
        """The patches that Flux or Argo CD would apply to some files of the input."""
        self._learn_kinds(_values([*against, *inputs]))
        items = [(Role.CHECKED, item) for item in inputs]
        items += [(Role.EXISTING, item) for item in against]
        items += self._library_crds(library, [*inputs, *against], kube)
        for kind in all_kinds(max(SUPPORTED)):  # A kind that is too new is an error, not a matter of a missing CRD.
            self.kinds.setdefault(GroupKind(kind.group, kind.kind), [])
            self._namespaced.setdefault(GroupKind(kind.group, kind.kind), kind.namespaced)
        steps = []
        for number, (role, (file, document)) in enumerate(items):
            if isinstance(document, Document):
                steps.append(self._step(document, role, file, number))
            else:
                self.parse_errors.append(parse_finding(Subject(file, number), document))
        old = [step for step in steps if len(inputs) <= step.subject.number < len(inputs) + len(against)]
        self.exported = {step.key: step.document.value for step in old if step.document.is_exported}
        """The objects of ``against`` that come from a cluster."""
        # Helm's records are never stored, so that no policy of the input can print them.
        records = {step.subject for step in old if is_record(step.document.value)}
        self.steps = in_order(_params_first([step for step in steps if step.subject not in records]))

    def finished(self, findings: Sequence[Finding], *, has_server: bool = False) -> list[Finding]:
        """Return some findings with a placeholder for each value of the Secrets among the manifests.

        Only the findings about a Secret, or about an object with a copy of a value, are changed. The others must not
        depend on which Secrets are in the input, since a baseline compares their messages. With ``has_server``, the
        Secrets that clients and earlier plans have sent to a server are hidden in all of them.
        """
        if not findings:
            return []
        manifests = [document.value for document in objects(self._inputs)]
        redactor = secrets.redactor_for_manifests(manifests)
        names = [display_name(item.value) if isinstance(item, Document) else "" for _, item in self._inputs]
        reported = {names[finding.subject.number] for finding in findings if 0 <= finding.subject.number < len(names)}
        with_secrets = {  # An update's error can quote the old object, which has the same name.
            name
            for manifest in manifests
            if (name := display_name(manifest)) in reported
            and (manifest.get("kind") == SECRET.kind or redactor.is_in(json.encode(manifest).decode()))
        }
        numbers = {number for number, name in enumerate(names) if name in with_secrets}
        result = [
            replace(finding, message=redactor.text(finding.message)) if finding.subject.number in numbers else finding
            for finding in findings
        ]
        if has_server:
            hide = secrets.redactor_for_process().text
            result = [replace(finding, message=hide(finding.message)) for finding in result]
        return result

    def _learn_kinds(self, manifests: Iterable[JsonObject]) -> None:
        """Record the apiVersions and the scope of the kind that each CRD among some manifests defines."""
        for crd in filter(is_crd, manifests):
            kind = defined_kind(crd)
            if kind.kind:
                self.kinds[kind] = served_versions(crd)
                self._namespaced[kind] = crd["spec"].get("scope") != "Cluster"

    def _library_crds(
        self, library: CRDLibrary, items: Sequence[Input], kube: KubeVersion
    ) -> Iterator[tuple[Role, Input]]:
        """Yield CRDs from ``library`` for the custom kinds that the manifests use but do not define.

        The ``paramKind`` of a policy counts as a use. If a library file cannot be parsed, its parse error is yielded.
        """
        missing: dict[GroupKind, set[str]] = {}
        for value in _values(items):
            for path in ((), ("spec", "paramKind")):
                kind = group_kind(value, *path)
                if kind not in self.kinds and "." in kind.group:
                    version = string_at(value, *path, "apiVersion").rpartition("/")[2]
                    missing.setdefault(kind, set()).add(version)
        found = library.find_all(missing, kube)
        library_crds = _values([item for item, _ in found])
        self._learn_kinds([crd for crd in library_crds if defined_kind(crd) not in self.kinds])
        for item, from_catalog in found:
            # The library also returns other CRDs of a group. Those only supply suggestions, and are not created.
            if not isinstance(item.document, Document) or defined_kind(item.document.value) in missing:
                yield Role.CATALOG if from_catalog else Role.EXISTING, item

    def _step(self, document: Document, role: Role, file: str, number: int) -> Step:
        """Return the step for a manifest. A cluster-scoped object of a chart or a stream loses its namespace.

        An object that was rendered with placeholders gets the stage of a dry run, so that it affects no other object.
        So does a LimitRange with a variable such as ``max: ${LIMIT}``. If a policy needs such an object as its
        parameter, `_params_first` still has it stored.
        """
        kind = group_kind(document.value)
        is_rendered = document.origin.tool is not Tool.UNKNOWN or document.origin.is_stream
        if is_rendered and not self._namespaced.get(kind, True):
            document = replace(document, value=without_metadata(document.value, "namespace"))
        elif self._cluster and self._namespaced.get(kind):
            document = self._cluster.in_default_namespace(document)
        name = display_name(document.value, namespaced=self._namespaced.get(kind, False))
        if document.origin.label:
            name += f" (rendered from {document.origin.label})"
        key = object_key(document.value, namespaced=self._namespaced.get(kind, True))
        subject = Subject(file, number, name, document.source.first_line)
        stage = _STAGES.get(kind, Stage.DRY_RUN)
        if document.is_approximate or (kind.kind == "LimitRange" and variables.may_have_variables(document)):
            stage = Stage.DRY_RUN  # A made-up value must not reject other objects.
        return Step(stage, role, key, subject, document)


def missing_identity_field(manifest: JsonObject) -> FieldPath | None:
    """Return the first of ``apiVersion``, ``kind`` and ``metadata.name`` that a manifest lacks, or None.

    A manifest with ``generateName`` and a file of ``crdkit test`` are not expected to identify an object.

    An existing object that lacks such a field cannot be matched with a manifest, so it is ignored with a warning.
    """
    if is_test_file(manifest) or string_at(manifest, "metadata", "generateName"):
        return None
    fields = (ROOT / "apiVersion", ROOT / "kind", METADATA / "name")
    return next((field for field in fields if not string_at(paths.get(manifest, field))), None)


def is_test_file(document: JsonObject) -> bool:
    """Return whether a document has the test cases of ``crdkit test``, and so is not a Kubernetes object."""
    return document.keys() - {"base"} == {"crd", "cases"}


def in_order(steps: Iterable[Step]) -> list[Step]:
    """Sort steps by stage, with the objects that already exist first."""
    return sorted(steps, key=lambda step: (step.stage, step.is_input, step.subject.number))


def _values(items: Sequence[Input]) -> Iterator[JsonObject]:
    return (document.value for document in objects(items))


def _params_first(steps: list[Step]) -> Iterator[Step]:
    """Reschedule the objects that admission policies read as ``params``, so that they exist before the policies.

    Their CRDs and namespaces are moved earlier still.
    """
    references = list(_param_references(steps))
    params = {step.key for step in steps if any(_is_param(step, kind, ref) for kind, ref in references)}
    kinds = {kind for kind, _ in references}
    namespaces = {ObjectKey(_NAMESPACE, "", key.namespace) for key in params}
    for step in steps:
        if step.key in namespaces or (is_crd(step.document.value) and defined_kind(step.document.value) in kinds):
            yield step._replace(stage=Stage.PARAM_DEPENDENCY)
        elif step.key in params:
            yield step._replace(stage=Stage.PARAM)
        else:
            yield step


def _param_references(steps: list[Step]) -> Iterator[tuple[GroupKind, JsonObject]]:
    """Yield the paramKind and paramRef of each policy binding that has them."""
    policies = [step for step in steps if step.stage is Stage.POLICY]
    bindings = [step.document.value for step in steps if step.stage is Stage.BINDING]
    for binding in bindings:
        name = string_at(binding, "spec", "policyName")
        ref = value_at(binding, "spec", "paramRef")
        for policy in policies:
            if name and policy.key.name == name and isinstance(ref, dict):
                yield group_kind(policy.document.value, "spec", "paramKind"), ref


def _is_param(step: Step, kind: GroupKind, ref: JsonObject) -> bool:
    """Return whether the manifest in ``step`` may be a parameter object of an admission policy.

    ``kind`` is the policy's paramKind, and ``ref`` is its binding's paramRef. Any matchExpressions in the paramRef's
    selector are assumed to match.
    """
    if step.key.group_kind != kind:
        return False
    if string_at(ref, "name") not in ("", step.key.name) or string_at(ref, "namespace") not in ("", step.key.namespace):
        return False
    labels = mapping_at(ref, "selector", "matchLabels")
    return all(string_at(step.document.value, "metadata", "labels", name) == value for name, value in labels.items())
