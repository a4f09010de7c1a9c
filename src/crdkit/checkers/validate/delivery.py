"""Decides how an object reaches the API server: as Helm sends it, or else as the user has said."""

from __future__ import annotations

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.validation.objectmeta import ANNOTATIONS_LIMIT
from crdkit.apimachinery.meta.values import mapping_at, string_at
from crdkit.checkers.dry_run import kubectl_apply
from crdkit.checkers.dry_run.cluster import DEFAULT_DEPLOYER, DeployClient, Method
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.origin import Tool
from crdkit.checkers.validate import updates
from crdkit.checkers.validate.plan import Step


def of(document: Document, chosen: DeployClient) -> DeployClient:
    """Return how an object is sent. ``chosen`` has ``--method`` and related options, which override Helm's way."""
    if document.origin.tool is not Tool.HELM or chosen != DEFAULT_DEPLOYER:
        return chosen
    method = Method.SERVER_SIDE if document.origin.is_server_side else Method.CREATE_OR_UPDATE
    if not string_at(document.value, "metadata", "name"):  # Only a create supports generateName.
        method = Method.CREATE
    return DeployClient(method, "helm", force_conflicts=True)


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
