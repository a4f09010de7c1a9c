"""Sends the manifest of a step to the server, as a create or as an update, and returns the response.

An update needs its old object in the cluster. Old *context*, which is the objects that affect others, such as CRDs, is
stored once and stays (`store_existing`). The old version of any other, *ordinary* object is `Step.previous`. It is
stored only for the duration of `validate`, because manifests of several overlays can have the same name and different
old versions. Nothing here writes to a report.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.apiserver.registry.encoding.codec import ObjectDecodeError
from crdkit.checkers.dry_run.cluster import DEFAULT_DEPLOYER, DeployClient, Method, TargetCluster, without_metadata
from crdkit.checkers.dry_run.result import ValidationResult
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.manifests.parse.identity import GroupKind, ObjectKey, defined_kind, is_crd
from crdkit.checkers.report.findings import Subject
from crdkit.checkers.responses import unknown_kinds
from crdkit.checkers.validate import delivery, pods, releases, updates
from crdkit.checkers.validate.crd_sources import crd_cache
from crdkit.checkers.validate.plan import Plan, Role, Step, missing_identity_field
from crdkit.checkers.validate.releases import Release
from crdkit.checkers.validate.settings import Settings
from crdkit.checkers.validate.unknown_values import guesses, placeholders, secrets

_STORAGE_CLASS: Final = GroupKind("storage.k8s.io", "StorageClass")


class Sender:
    """Sends the manifests of ``steps`` to one cluster."""

    def __init__(self, cluster: TargetCluster, steps: Sequence[Step], plan: Plan, settings: Settings) -> None:
        self._cluster = cluster
        self._plan = plan
        self._settings = settings
        self._pods = pods.PodCheck(cluster, steps)
        self._releases: dict[str, Release] = {}
        """The release of each rendering of a chart, by its label."""
        self.inputs = {step.key: step for step in steps if step.is_input}
        """The last manifest of the input for each object, which is the one that takes effect."""
        self.existing = {step.key: step for step in steps if not step.is_input}
        """The last manifest for each context object that is in the cluster before the input is applied."""
        self.unusable_crds: dict[GroupKind, str] = {}
        """The kinds whose CRD could not be stored or served, each with the reason, such as ``is invalid``."""
        self.unserved_crds: dict[Subject, str] = {}
        """The CRDs that were stored but are not served, for example for a name conflict, with the server's message."""

    def old_version(self, step: Step) -> Document | None:
        """Return the existing object that a step's manifest updates, or None if the manifest creates its object."""
        existing = self.existing.get(step.key)
        return step.previous or (existing.document if existing else None)

    def delivery_of(self, step: Step) -> DeployClient:
        """Return the method and the field manager with which a step's manifest is sent."""
        old = self.old_version(step)
        is_live = old and old.is_exported
        # Another batch checks the method of such a step. But a conflict must keep the live object in every batch.
        if step.role is Role.CONTEXT and not is_live:
            return DEFAULT_DEPLOYER
        if release := self._release_of(step):
            return delivery.in_release(step.document, old, release, self._settings)
        if old and is_live:
            return delivery.of_update(old.value, self._settings.deployer)
        return delivery.of(step.document, self._settings.deployer)

    def keeps_old_version(self, step: Step) -> bool:
        """Return whether a step leaves an existing object as it is. An install by Helm 4 applies even ``crds``."""
        release = self._release_of(step)
        is_applied = release and release.is_new and self.delivery_of(step).method is Method.SERVER_SIDE
        return step.document.is_create_only and not (is_applied and step.document.is_in_crds_directory)

    def _release_of(self, step: Step) -> Release | None:
        """Return the release of a step, or None unless Helm sends it and ``--against`` has the state of a cluster."""
        exported = self._plan.exported
        old = self.old_version(step)
        if not (exported and delivery.is_sent_by_helm(step.document, self._settings)) or (old and not old.is_exported):
            return None
        label = step.document.origin.label
        if label not in self._releases:
            keys = [other.key for other in self._plan.steps if other.is_input and other.document.origin.label == label]
            live = [exported[key] for key in keys if key in exported]
            self._releases[label] = releases.find(step.document, live, exported.values(), self._settings.helm_option)
        return self._releases[label]

    async def validate(self, step: Step, *, store: bool = False) -> placeholders.Outcome:
        """Return the response to a manifest and to its first pod, without the errors that unknown values may cause.

        The manifest is an update if the step has an old version. It is a dry run unless ``store`` is set.
        """

        async def send(manifest: JsonObject, *, final: bool) -> ValidationResult:
            result = await self._deliver(step, manifest, store=store and final)
            return await self._pods.check(manifest, result, self._plan.exported.get(step.key, {}))

        problem = await self._store_previous(step, step.previous.value) if step.previous else ""
        old = self.old_version(step)
        outcome = await placeholders.check(step.document, guesses.Destination(send, old.value if old else {}))
        if step.previous and (resource := self._cluster.find(step.previous.value)):
            await self._cluster.forget(resource, step.previous.value)
        if old and not outcome.unchecked and (release := self._release_of(step)):
            outcome = outcome._replace(unchecked=delivery.missing_state(old, release, self.delivery_of(step)))
        return outcome._replace(update_problem=problem)

    async def _deliver(self, step: Step, manifest: JsonObject, *, store: bool) -> ValidationResult:
        """Send a manifest as its deploy tool would, and add the error that Helm itself would raise."""
        release = self._release_of(step)
        error = delivery.missing_name_error(step.document, self._settings)
        if release and releases.is_member(step.document):
            manifest = release.with_ownership(manifest)
            if (live := self._plan.exported.get(step.key)) and not step.document.is_create_only:
                error = release.ownership_error(live)
        result = await self._send(step, manifest, store=store)
        return replace(result, object=None, errors=[error, *result.errors]) if error else result

    async def _send(self, step: Step, manifest: JsonObject, *, store: bool) -> ValidationResult:
        """Send a manifest with the method and the field manager of its step."""
        deployer = self.delivery_of(step)
        result = await self.apply(step, manifest, deployer, store=store)
        if result.code == 500 and deployer not in (self._settings.deployer, DEFAULT_DEPLOYER):
            # Server-side apply responds so to an object that does not fit its schema, and gives no field paths.
            # A plain create or update reports every error with its path.
            plain = await self.apply(step, manifest, DEFAULT_DEPLOYER, store=store)
            if plain.errors or plain.unknown_fields:
                return plain
        return result

    async def apply(self, step: Step, manifest: JsonObject, deployer: DeployClient, *, store: bool) -> ValidationResult:
        """Send one request, and return the response. After storing a CRD, record whether its kind is served."""
        live = self._settings.cluster
        resource = self._cluster.find(manifest)
        if resource and not (live and resource.info.typed and live.lacks_built_in(manifest)):
            dry_run = not store or step.is_webhook_configuration
            # Helm sends a placeholder even over a certificate that has been injected, which the server may reject.
            if not (self._release_of(step) and crd_cache.has_certificate(self._plan.exported.get(step.key, {}))):
                manifest = crd_cache.without_placeholder_ca(manifest)
            result = await self._cluster.apply(resource, manifest, deployer, dry_run=dry_run)
        else:
            # A live cluster has said what it serves, so no option of crdkit would help.
            kube = None if live and live.apis is not None else self._settings.kube
            result = unknown_kinds.not_served(manifest, {} if resource else self._plan.kinds, kube)
        if store and is_crd(manifest):
            kind = defined_kind(manifest)
            self.unusable_crds.pop(kind, None)
            if not result.accepted:
                self.unusable_crds[kind] = "is invalid" if resource else "has an unsupported apiVersion"
            elif problems := self._cluster.crd_problems(step.key.name):
                self.unserved_crds[step.subject] = problems[0]
                self.unusable_crds[kind] = "would not be served"
        return result

    async def store_existing(self, step: Step) -> ValidationResult | None:
        """Store an existing context object, such as a CRD or a policy. Return the response only if it is rejected.

        The object is not stored if the deploy tool would create it anew, as it does a Helm hook.
        """
        update = self.inputs.get(step.key)
        if step.document.is_stored:
            await self._cluster.restore_crd(step.document.value)
        elif not (update and updates.is_created(update.document, step.document)):
            manifest = without_metadata(step.document.value, "uid", "managedFields")
            result = await self.apply(step, manifest, self._earlier_deployer(update or step), store=True)
            if result.message:
                return result
            old = self._before_apply(update or step, step.document.value) if step.document.is_exported else manifest
            await self._cluster.restore_history(old)
        return None

    async def _store_previous(self, step: Step, previous: JsonObject) -> str:
        """Store the old version of an ordinary object. Return why it cannot be stored, or else "".

        The result is also "" if nothing is stored and a warning would not help: the old version is encrypted, or the
        missing identity or kind is reported elsewhere.

        A webhook configuration is never called: it is stored only for its own update, which is exempt from webhooks.
        """
        new = step.document.value
        old = updates.expanded(previous, new) if self._allows_expansion(previous) else previous
        if missing_identity_field(old) or not self._cluster.find(new):
            return ""
        if (resource := self._cluster.find(old)) is None:
            return unknown_kinds.not_served(old, {}).message
        if secrets.is_encrypted(old):
            return ""
        uses_webhook = self._cluster.uses_conversion_webhook(resource)
        if uses_webhook and old["apiVersion"] != new["apiVersion"]:
            versions = f"{resource.info.version} to {new['apiVersion'].rpartition('/')[2]}"
            return f"{resource.info.group_resource} converts {versions} with a webhook"
        # A manifest lacks the fields that a create generates, so it is created. An object that was exported from a
        # cluster has those fields, and goes straight into storage. So does a custom resource that the create rejects,
        # since it may be older than its schema's rules.
        is_exported = string_at(old, "metadata", "uid") or (old.get("status") and not resource.info.typed)
        if not (is_exported or uses_webhook):
            result = await self._cluster.apply(resource, old, self._earlier_deployer(step), dry_run=False)
            if result.accepted or resource.info.typed:
                return result.message
        try:
            await self._cluster.restore(resource, self._before_apply(step, old))
        except ObjectDecodeError as error:
            return str(error)
        return ""

    def _before_apply(self, step: Step, old: JsonObject) -> JsonObject:
        """Return the old version of a step's object with the managedFields that its update would find."""
        is_in_release = self._release_of(step) and releases.is_member(step.document)
        is_server_side = self.delivery_of(step).method is Method.SERVER_SIDE
        return releases.with_applied_fields(old) if is_in_release and is_server_side else old

    def _allows_expansion(self, claim: JsonObject) -> bool:
        """Return whether a claim's StorageClass lets it grow. A class that is not in the input is assumed to."""
        storage_class = self.inputs.get(ObjectKey(_STORAGE_CLASS, "", string_at(claim, "spec", "storageClassName")))
        return storage_class is None or storage_class.document.value.get("allowVolumeExpansion") is True

    def _earlier_deployer(self, step: Step) -> DeployClient:
        """Return the client with which to store the old version of a step's object.

        Server-side apply must store both versions, so that its field manager owns the old fields and removes those
        that the new manifest lacks. Other methods are not used for the old version, since their own restrictions,
        such as the size limit of client-side apply, concern only the new manifest.
        """
        deployer = self.delivery_of(step)
        return deployer if deployer.method is Method.SERVER_SIDE else DEFAULT_DEPLOYER
