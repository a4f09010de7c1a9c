"""The MutatingAdmissionWebhook plugin, which calls the matching webhooks in order and applies their patches."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.gocompat.json import JsonError
from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.offload import is_large, run_in_thread_if
from crdkit.apimachinery.meta.status import internal_error, unknown
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy, deep_equal
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.patch import json_patch
from crdkit.apimachinery.patch.json_patch import InvalidPatch, PatchFailed
from crdkit.apiserver.admission.attributes import Attributes, EquivalentResource
from crdkit.apiserver.admission.cel.evaluation import Activation
from crdkit.apiserver.admission.context import PluginContext
from crdkit.apiserver.admission.matching import match_webhook
from crdkit.apiserver.admission.reinvocation import Reinvocation
from crdkit.apiserver.admission.versioned import WorkingCopy
from crdkit.apiserver.admission.webhooks.review import JSON_PATCH, AdmissionResponse
from crdkit.apiserver.admission.webhooks.webhook import Webhook, WebhookError

_MAX_INLINE_PATCH_BYTES: Final = 4096
"""A longer patch can add thousands of list items, each of which is decoded and defaulted."""


async def run_mutating_webhooks(
    context: PluginContext, webhooks: Sequence[Webhook], attributes: Attributes, reinvocation: Reinvocation
) -> None:
    """Call the matching webhooks in order, patching ``attributes.obj``. Raises `StatusError` on rejection.

    This may be called twice for a request. ``reinvocation`` tracks which webhooks must run the second time.
    """
    if not webhooks:
        return
    reinvocation.begin(attributes.obj)
    working = WorkingCopy(attributes)
    async for webhook in time_sliced(webhooks):
        matched = await _match(context, webhook, working)
        if matched is None or reinvocation.skips(webhook):
            continue
        await _convert(working, matched)
        try:
            response = await webhook.call(context.caller, attributes, matched, working.objects, mutating=True)
            expensive = _is_expensive(response.patch, working.objects.new)
            if await run_in_thread_if(expensive, _apply_patch, webhook, response, working, context.kube):
                reinvocation.record_change()
        except WebhookError as error:
            if rejection := webhook.failure(error):
                raise rejection from error
        reinvocation.record_invocation(webhook, webhook.spec)
    try:
        await working.write_back()
    except ConversionFailed as error:
        raise unknown(str(error)) from error
    reinvocation.end(attributes.obj)


async def _match(context: PluginContext, webhook: Webhook, working: WorkingCopy) -> EquivalentResource | None:
    """Return the API version in which to call a webhook, or None if it does not apply to the request.

    Its selectors and matchConditions see the object with the patches of earlier webhooks applied.
    """
    matched = match_webhook(webhook.spec, replace(working.attributes, obj=working.objects.new), context.namespaces)
    if matched is None or not webhook.spec.get("matchConditions"):
        return matched
    await _convert(working, matched)
    activation = Activation(working.attributes, matched, *working.objects, context.authorizer)
    return matched if await webhook.conditions_match(activation) else None


async def _convert(working: WorkingCopy, matched: EquivalentResource) -> None:
    try:
        await working.convert_to(matched.kind)
    except ConversionFailed as error:
        raise internal_error(f"Internal error occurred: {error}") from error  # kube-apiserver wraps this twice


def _is_expensive(patch: bytes, obj: JsonObject | None) -> bool:
    """Return whether a JSON Patch may take long enough to need a worker thread.

    That is so if the patch or the object is large, or if it uses ``copy``, which can double the object each time.
    """
    return bool(patch) and (
        len(patch) > _MAX_INLINE_PATCH_BYTES or json_patch.may_copy(patch) or is_large(json.encode(obj))
    )


def _apply_patch(webhook: Webhook, response: AdmissionResponse, working: WorkingCopy, kube: KubeVersion) -> bool:
    """Apply a webhook's JSON Patch to the object in ``working``.

    Returns whether the object counts as changed, in which case earlier webhooks may have to be called again.
    """
    try:
        operations = json_patch.decode_patch(json.decode(response.patch), kube) if response.patch else []
    except (JsonError, InvalidPatch) as error:
        if kube.has(Feature.IGNORABLE_UNDECODABLE_PATCH):
            raise WebhookError(webhook.name, f"received undecodable patch in webhook response: {error}") from error
        raise internal_error(str(error)) from error
    if not operations:
        return False
    original, target = working.objects.new, working.attributes.target
    if original is None:
        reason = "attempted to modify the object, which is not supported for this operation"
        raise internal_error(f"admission webhook {quote(webhook.name)} {reason}")
    if response.patch_type != JSON_PATCH:
        raise WebhookError(webhook.name, f"unsupported patch type {quote(response.patch_type)}")
    try:
        patched = json_patch.apply_patch(deep_copy(original), operations, kube)
    except PatchFailed as error:
        raise internal_error(str(error)) from error
    changed = (target.becomes_unstructured and not working.dirty) or not deep_equal(original, patched)
    working.replace(target.apply_defaults(patched))
    return changed
