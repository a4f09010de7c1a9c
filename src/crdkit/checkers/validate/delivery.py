"""Decides how an object reaches the API server: as Helm sends it, or else as the user has said."""

from dataclasses import replace

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import METADATA
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation.objectmeta import ANNOTATIONS_LIMIT
from crdkit.apimachinery.meta.values import items_at, mapping_at, string_at
from crdkit.checkers.dry_run import kubectl_apply
from crdkit.checkers.dry_run.cluster import DEFAULT_DEPLOYER, DeployClient, Method
from crdkit.checkers.dry_run.result import ValidationError, error_at
from crdkit.checkers.manifests.parse import hooks
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.origin import Tool
from crdkit.checkers.manifests.render.helm.flags import boolean_in
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.checkers.validate import releases, updates
from crdkit.checkers.validate.plan import Step
from crdkit.checkers.validate.releases import Release
from crdkit.checkers.validate.settings import Settings


def of(document: Document, chosen: DeployClient) -> DeployClient:
    """Return how an object is sent if the state of its cluster is not known.

    ``chosen`` has ``--method`` and related options, which override Helm's way.
    """
    if _is_named_by_argo_cd(document):
        return replace(chosen, method=Method.CREATE)
    if document.origin.tool is not Tool.HELM or chosen != DEFAULT_DEPLOYER:
        return chosen
    method = Method.SERVER_SIDE if document.origin.is_server_side else Method.CREATE_OR_UPDATE
    if not string_at(document.value, "metadata", "name"):  # Only a create supports generateName.
        method = Method.CREATE
    return DeployClient(method, releases.FIELD_MANAGER, force_conflicts=True)


def of_update(live: JsonObject, chosen: DeployClient) -> DeployClient:
    """Return how a ``live`` object is updated. By default, that is with ``kubectl apply`` if kubectl has created it."""
    method = updates.kubectl_method(live)
    is_applied = kubectl_apply.recorded(live) is not None
    # Server-side apply keeps an earlier annotation up to date.
    if chosen != DEFAULT_DEPLOYER or method is Method.SERVER_SIDE or not (is_applied or method):
        return chosen
    # An object without the annotation may have been created because it is too large for one.
    return replace(chosen, method=Method.CLIENT_SIDE, annotates=is_applied)


def _is_named_by_argo_cd(document: Document) -> bool:
    """Return whether an object is a hook with ``generateName``, which Argo CD creates whatever its method is."""
    is_hook = any(string_at(document.value, "metadata", "annotations", name) for name in updates.HOOKS)
    return is_hook and not string_at(document.value, "metadata", "name")


def missing_name_error(document: Document, settings: Settings) -> ValidationError | None:
    """Return the error with which Helm rejects an object with ``generateName``, or else None.

    Helm gets, applies and deletes objects by name. It needs none only for a hook that it creates and never deletes.
    """
    metadata = mapping_at(document.value, "metadata")
    if metadata.get("name") or not metadata.get("generateName") or not is_sent_by_helm(document, settings):
        return None
    is_kept_hook = hooks.events(document) and not (hooks.is_recreated(document) or hooks.is_temporary(document))
    if is_kept_hook and not document.origin.is_server_side:
        return None
    advice = "Helm does not support generateName; use --method client-side if another tool applies the chart"
    return error_at(METADATA / "generateName", f"resource name may not be empty ({advice})", "BadRequest")


def is_sent_by_helm(document: Document, settings: Settings) -> bool:
    """Return whether Helm applies an object to a cluster, and not another tool that the user's options point to."""
    chosen = settings.deployer
    is_other_manager = settings.is_field_manager_given and chosen.field_manager != releases.FIELD_MANAGER
    is_kubectl = chosen.method in (Method.CREATE, Method.CLIENT_SIDE)
    return document.origin.tool is Tool.HELM and not (is_other_manager or is_kubectl)


def in_release(document: Document, old: Document | None, release: Release, settings: Settings) -> DeployClient:
    """Return how Helm sends an object to a cluster. ``--method server-side`` stands for its ``--server-side=true``."""
    chosen = settings.deployer
    is_hook = bool(hooks.events(document))
    is_automatic = document.origin.is_server_side and not release.is_client_side
    if not string_at(document.value, "metadata", "name"):
        return DeployClient(Method.CREATE, releases.FIELD_MANAGER)
    if is_automatic or chosen.method is Method.SERVER_SIDE or boolean_in(settings.helm_option, "--server-side"):
        is_forced = chosen.force_conflicts or boolean_in(settings.helm_option, "--force-conflicts")
        return DeployClient(Method.SERVER_SIDE, releases.FIELD_MANAGER, bool(is_forced) and not is_hook)
    if is_hook and old:
        return DeployClient(Method.CREATE, releases.FIELD_MANAGER)
    recorded = release.recorded(old.value) if old else None
    return DeployClient(Method.CREATE_OR_UPDATE, releases.FIELD_MANAGER, patches_from=recorded or {})


def missing_state(old: Document, release: Release, deployer: DeployClient) -> Unchecked | None:
    """Return what Helm's update of an ``old`` object depends on and ``--against`` lacks, or None."""
    managers = {string_at(entry, "manager") for entry in items_at(old.value, "metadata", "managedFields")}
    if deployer.method is Method.SERVER_SIDE and not managers:
        return Unchecked(Reason.NEEDS_CLUSTER, "the object's managedFields")
    may_be_recorded = not managers or releases.FIELD_MANAGER in managers
    if deployer.patches_from is not None and release.manifests is None and may_be_recorded:
        return Unchecked(Reason.NEEDS_CLUSTER, "the Secret in which Helm records the release")
    return None


def is_method_unknown(document: Document, chosen: DeployClient) -> bool:
    """Return whether neither ``--method`` nor the repository says how an object is sent, so it may be client-side.

    An object that is too large for client-side apply then gets a warning.
    """
    has_sync_option = updates.sync_options(document) & {"serversideapply=true", "replace=true"}
    return chosen.method is Method.CREATE_OR_UPDATE and document.origin.tool is Tool.UNKNOWN and not has_sync_option


def is_too_large_to_apply(step: Step) -> bool:
    """Return whether the copy of a manifest that client-side apply keeps in an annotation would exceed the limit."""
    # A shortcut for most objects. Go's escapes and floats make the copy at most six times as long, and the other
    # annotations are no longer than the manifest.
    if 8 * len(json.encode_without_floats(step.document.value)) < ANNOTATIONS_LIMIT:
        return False
    annotated = kubectl_apply.annotated(step.document.value, step.key.namespace)
    annotations = mapping_at(annotated, "metadata", "annotations")
    return sum(len(f"{name}{value}".encode()) for name, value in annotations.items()) > ANNOTATIONS_LIMIT
