"""Decides how an object reaches the API server: as Flux, Argo CD or Helm sends it, or else as the user has said.

See https://argo-cd.readthedocs.io/en/stable/user-guide/sync-options/ and
https://fluxcd.io/flux/components/kustomize/kustomizations/#controlling-the-apply-behavior-of-resources.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import METADATA
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation.objectmeta import ANNOTATIONS_LIMIT
from crdkit.apimachinery.meta.values import mapping_at, string_at
from crdkit.checkers.dry_run import kubectl_apply
from crdkit.checkers.dry_run.cluster import DEFAULT_DEPLOYER, DeployClient, Method
from crdkit.checkers.dry_run.result import ValidationError, error_at
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.identity import builtin_groups, group_kind
from crdkit.checkers.manifests.origin import Tool
from crdkit.checkers.validate import updates
from crdkit.checkers.validate.plan import Step

_FIELD_MANAGERS: Final = {
    Tool.HELM: "helm",
    Tool.KUSTOMIZE_CONTROLLER: "kustomize-controller",
    Tool.HELM_CONTROLLER: "helm-controller",
    Tool.ARGO_CD: "argocd-controller",
}
"""The field manager with which each deploy tool writes. Objects of other tools are sent as ``--method`` says."""
_SENT_AS_WRITTEN_BY_FLUX: Final = ("APIService", "ClusterRole", "CustomResourceDefinition", "Role")
"""The built-in kinds that kustomize-controller does not convert to their Go types and back."""
_NO_NAMESPACE: Final = {
    Tool.KUSTOMIZE_CONTROLLER: "Flux has no default namespace; set one here, or targetNamespace in the Kustomization",
    Tool.ARGO_CD: "Argo CD has no default namespace; set one here, or in the destination of the Application",
}
"""The tools that do not fall back on the namespace ``default``, each with its advice for an object without one."""


class Delivery(NamedTuple):
    """How one object is sent: the method and the field manager, and what its deploy tool does to it beforehand."""

    deployer: DeployClient
    tool: Tool = Tool.UNKNOWN
    """The deploy tool, or ``UNKNOWN`` if the user's ``--method`` applies."""
    normalizes: bool = False
    """Whether the tool drops nulls first. It also drops unknown fields, which crdkit keeps in order to report them."""

    def prepared(self, manifest: JsonObject) -> JsonObject:
        """Return a manifest as the tool sends it."""
        if self.tool is Tool.KUSTOMIZE_CONTROLLER:
            manifest = {name: value for name, value in manifest.items() if name != "status"}
        prepared: JsonObject = kubectl_apply.created(manifest) if self.normalizes else manifest
        return prepared

    def errors(self, document: Document, manifest: JsonObject, *, is_namespaced: bool) -> Iterator[ValidationError]:
        """Yield each error for which the tool would not send a manifest at all."""
        if is_namespaced and self.tool in _NO_NAMESPACE and not string_at(manifest, "metadata", "namespace"):
            message = f"Required value: {_NO_NAMESPACE[self.tool]}"
            yield error_at(METADATA / "namespace", message, "FieldValueRequired")
        is_server_side = self.deployer.method is Method.SERVER_SIDE
        if self.tool is Tool.ARGO_CD and is_server_side and "force=true" in updates.sync_options(document):
            message = "Argo CD cannot combine the sync option Force=true with ServerSideApply=true"
            yield error_at(METADATA / "annotations", message, "BadRequest")


def of(document: Document, chosen: DeployClient) -> Delivery:
    """Return how an object is sent. ``chosen`` has the user's ``--method`` and the options that go with it.

    Flux and Argo CD always use their own methods. For a chart that neither deploys, ``chosen`` overrides Helm's.
    """
    tool = document.origin.tool
    if tool not in _FIELD_MANAGERS or (tool is Tool.HELM and chosen != DEFAULT_DEPLOYER):
        return Delivery(chosen)
    deployer = DeployClient(_method(document), _FIELD_MANAGERS[tool], force_conflicts=True)
    group, kind = group_kind(document.value)
    normalizes = (
        tool is Tool.KUSTOMIZE_CONTROLLER and group in builtin_groups() and kind not in _SENT_AS_WRITTEN_BY_FLUX
    )
    return Delivery(deployer, tool, normalizes)


def _method(document: Document) -> Method:
    """Return the method of an object's deploy tool, from sync options that rendering has put in Argo CD's terms.

    A hook or a Helm object without a name relies on ``generateName``, which only a create supports.
    """
    options = updates.sync_options(document)
    is_argo = document.origin.tool is Tool.ARGO_CD
    has_name = string_at(document.value, "metadata", "name")
    if not has_name and (updates.is_hook(document) or document.origin.tool in (Tool.HELM, Tool.HELM_CONTROLLER)):
        return Method.CREATE
    if "replace=true" in options and "replace=false" not in options:
        return Method.CREATE_OR_UPDATE
    if "serversideapply=true" in options and "serversideapply=false" not in options:
        return Method.SERVER_SIDE
    return Method.CLIENT_SIDE if is_argo else Method.CREATE_OR_UPDATE


def is_method_unknown(document: Document, chosen: DeployClient) -> bool:
    """Return whether neither ``--method`` nor the repository says how an object is sent, so it may be client-side.

    An object that is too large for client-side apply then gets a warning.
    """
    has_sync_option = updates.sync_options(document) & {"serversideapply=true", "replace=true"}
    return chosen.method is Method.CREATE_OR_UPDATE and document.origin.tool is Tool.UNKNOWN and not has_sync_option


def is_too_large_to_apply(step: Step) -> bool:
    """Return whether the copy of a manifest that client-side apply keeps in an annotation would exceed the limit."""
    # A shortcut for most objects. Go's escapes make the copy at most six times as long, and the other annotations are
    # no longer than the manifest.
    if 8 * len(json.encode(step.document.value)) < ANNOTATIONS_LIMIT:
        return False
    annotated = kubectl_apply.annotated(step.document.value, step.key.namespace)
    annotations = mapping_at(annotated, "metadata", "annotations")
    return sum(len(f"{name}{value}".encode()) for name, value in annotations.items()) > ANNOTATIONS_LIMIT
