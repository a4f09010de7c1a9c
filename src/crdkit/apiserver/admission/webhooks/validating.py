"""The ValidatingAdmissionWebhook plugin, which calls all matching webhooks concurrently."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.status import StatusError, internal_error
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apiserver.admission.attributes import Attributes, EquivalentResource
from crdkit.apiserver.admission.cel.evaluation import Activation
from crdkit.apiserver.admission.context import PluginContext
from crdkit.apiserver.admission.matching import match_webhook
from crdkit.apiserver.admission.versioned import Objects, VersionedObjects
from crdkit.apiserver.admission.webhooks.webhook import Webhook, WebhookError
from crdkit.apiserver.webhooks.caller import Caller


async def run_validating_webhooks(context: PluginContext, webhooks: Sequence[Webhook], attributes: Attributes) -> None:
    """Call the matching webhooks concurrently, and raise `StatusError` if any rejects the request.

    If several do, the error comes from the one that is first in ``webhooks``.
    """
    versions = VersionedObjects(attributes)
    calls = []
    async for webhook in time_sliced(webhooks):
        matched = match_webhook(webhook.spec, attributes, context.namespaces)
        if matched is None:
            continue
        try:
            objects = await versions.get(matched.kind)
        except ConversionFailed as error:
            raise internal_error(str(error)) from error
        if await webhook.conditions_match(Activation(attributes, matched, *objects, context.authorizer)):
            # Each call collects its own warnings, so that their order does not depend on timing.
            calls.append(_Call(webhook, replace(attributes, warnings=[]), matched, objects))
    if not calls:
        return
    errors = await asyncio.gather(*(call.run(context.caller) for call in calls))
    attributes.warnings.extend(warning for call in calls for warning in call.attributes.warnings)
    if first_error := next(filter(None, errors), None):
        raise first_error


class _Call(NamedTuple):
    webhook: Webhook
    attributes: Attributes
    matched: EquivalentResource
    objects: Objects

    async def run(self, caller: Caller) -> StatusError | None:
        """Call the webhook and return the error that rejects the request, if any."""
        try:
            await self.webhook.call(caller, self.attributes, self.matched, self.objects, mutating=False)
        except WebhookError as error:
            return self.webhook.failure(error)
        except StatusError as error:
            return error
        return None
