"""Webhooks that may change objects: asked one after the other (apiserver's webhook/mutating)."""

from __future__ import annotations

from collections.abc import Sequence

from crdkit.admission import matching
from crdkit.admission.asking import condition_holds, conversion_refused
from crdkit.admission.attributes import Attributes, EquivalentResource
from crdkit.admission.failures import WebhookError, modification_unsupported, refused
from crdkit.admission.namespaces import Namespaces
from crdkit.admission.reinvocation import Reinvocation, Round
from crdkit.admission.versioned import Changing
from crdkit.admission.webhooks.review import JSON_PATCH, Verdict
from crdkit.admission.webhooks.webhook import Webhook
from crdkit.auth.authorization import Authorizer
from crdkit.conversion.converter import ConversionFailed
from crdkit.gocompat import json
from crdkit.gocompat.fmt import quote
from crdkit.gocompat.json import JsonError
from crdkit.meta.features import Feature
from crdkit.meta.offload import is_large, run_in_thread_if
from crdkit.meta.status import internal_error, unknown
from crdkit.meta.types import JsonObject
from crdkit.meta.values import deep_copy
from crdkit.meta.version import KubeVersion
from crdkit.patch import json_patch
from crdkit.patch.json_patch import InvalidPatch, PatchFailed
from crdkit.webhooks.caller import Caller


class MutatingWebhooks:
    """Asks the webhooks of all configurations that may change objects."""

    def __init__(self, caller: Caller, namespaces: Namespaces, authorizer: Authorizer, kube: KubeVersion) -> None:
        self._caller = caller
        self._namespaces = namespaces
        self._authorizer = authorizer
        self._kube = kube

    async def run(
        self, webhooks: Sequence[Webhook], attributes: Attributes, round_: Round, again: Reinvocation
    ) -> None:
        """Let them change the request's object. Raises a `Refusal`."""
        if not webhooks:
            return
        again.begin(round_, attributes.obj)
        changing = Changing.of(attributes)
        for webhook in webhooks:
            variant = await self._variant(webhook, changing)
            if variant is None or again.skips(round_, webhook.key):
                continue
            await self._turn(changing, variant)
            try:
                if await self._ask(webhook, changing, variant):
                    again.note_change()
                    round_.must_repeat = True
            except WebhookError as failure:
                if not webhook.ignores_failures:
                    raise refused(failure) from failure
            if webhook.is_reinvoked:
                again.note_asked(webhook.key)
        try:
            await changing.finish()
        except ConversionFailed as error:
            raise unknown(str(error)) from error
        again.end(attributes.obj)

    async def _variant(self, webhook: Webhook, changing: Changing) -> EquivalentResource | None:
        """The version in which a webhook is to be asked now; None if it is not."""
        attributes = changing.attributes
        given, attributes.obj = attributes.obj, changing.obj  # selectors see what has become of the object so far
        try:
            variant = matching.match_webhook(webhook.raw, attributes, self._namespaces)
        finally:
            attributes.obj = given
        if variant is None or webhook.conditions is None:
            return variant
        await self._turn(changing, variant)
        holds = await condition_holds(webhook, attributes, variant, (changing.obj, changing.old), self._authorizer)
        return variant if holds else None

    async def _turn(self, changing: Changing, variant: EquivalentResource) -> None:
        try:
            await changing.turn_to(variant.kind)
        except ConversionFailed as error:
            raise conversion_refused(error, twice=True) from error

    async def _ask(self, webhook: Webhook, changing: Changing, variant: EquivalentResource) -> bool:
        """Ask one webhook, and do as it says. Tells whether the object became another one."""
        verdict = await webhook.ask(self._caller, changing.attributes, variant, changing.obj, changing.old)
        long = is_large(verdict.patch)
        operations = await run_in_thread_if(long, self._operations, webhook, verdict)
        if not operations:
            return False
        before = changing.obj
        if before is None:
            raise modification_unsupported(webhook.name)
        if verdict.patch_type != JSON_PATCH:
            raise WebhookError(webhook.name, f"unsupported patch type {quote(verdict.patch_type)}")
        try:
            after = await run_in_thread_if(long, json_patch.apply_patch, deep_copy(before), operations, self._kube)
        except PatchFailed as error:
            raise internal_error(str(error)) from error
        is_other = changing.is_retyped_by_patch or not json_patch.equal(before, after)
        changing.replace(changing.attributes.target.apply_defaults(after))
        return is_other

    def _operations(self, webhook: Webhook, verdict: Verdict) -> list[JsonObject]:
        if not verdict.patch:
            return []
        try:
            return json_patch.decode_patch(json.decode(verdict.patch))
        except (JsonError, InvalidPatch) as error:
            if not self._kube.has(Feature.IGNORABLE_UNDECODABLE_PATCH):
                raise internal_error(str(error)) from error
            raise WebhookError(webhook.name, f"received undecodable patch in webhook response: {error}") from error
