"""The ``Webhook`` conversion strategy of CRDs: sends a ConversionReview and validates the returned objects.

See https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definition-versioning/.
"""

from __future__ import annotations

import time
from collections.abc import Sequence
from functools import cached_property, partial
from typing import Final

from crdkit.conversion.converter import webhook_error
from crdkit.conversion.metrics import (
    CALL_FAILED,
    INVALID_OBJECT,
    MALFORMED,
    PARTIAL,
    SUCCESS,
    CallLabels,
    ConversionMetrics,
)
from crdkit.conversion.review import InvalidReview, ReviewResponse, encode_request
from crdkit.conversion.validation import validate_converted
from crdkit.meta.errors import ConversionFailed
from crdkit.meta.offload import run_in_thread_if, run_on_event_loop
from crdkit.meta.types import Json, JsonObject
from crdkit.meta.uids import new_uid
from crdkit.meta.version import KubeVersion
from crdkit.webhooks.caller import Caller, CallFailed
from crdkit.webhooks.client_config import ClientConfig
from crdkit.webhooks.documents import is_large_document, select_review_version
from crdkit.webhooks.responses import call_webhook

_TIMEOUT_SECONDS: Final = 30.0


class WebhookConverter:
    """Converts objects by calling the webhook in a CRD's ``spec.conversion``."""

    def __init__(
        self,
        crd_name: str,
        conversion: JsonObject,
        caller: Caller,
        metrics: ConversionMetrics,
        *,
        kube: KubeVersion,
        batch_size: int = 1,
    ) -> None:
        self.batch_size = batch_size
        self._crd_name = crd_name
        self._webhook: JsonObject = conversion["webhook"]
        self._caller, self._metrics = caller, metrics
        self._kube = kube

    @cached_property
    def _client_config(self) -> ClientConfig:
        return ClientConfig.parse(self._webhook["clientConfig"])

    async def convert(self, objects: Sequence[JsonObject], api_version: str) -> list[JsonObject]:
        """Convert the objects in one webhook call and record it in the metrics. Raises `ConversionFailed`."""
        return await run_on_event_loop(partial(self._convert, objects, api_version))

    async def _convert(self, objects: Sequence[JsonObject], api_version: str) -> list[JsonObject]:
        version = select_review_version(self._webhook["conversionReviewVersions"])
        if version is None:
            raise ConversionFailed("no supported conversion review versions")
        first, uid, started = objects[0], new_uid(), time.perf_counter()
        failure = CALL_FAILED  # the metric label to use if the next step fails
        try:
            body = encode_request(version, uid, objects, api_version)
            data = await call_webhook(self._caller, self._client_config, body, timeout_seconds=_TIMEOUT_SECONDS)
            large = is_large_document(data)
            response = await run_in_thread_if(large, ReviewResponse, data, version, self._kube)
            failure = MALFORMED
            returned = response.objects(uid)
            failure = PARTIAL
            if len(returned) != len(objects):
                raise webhook_error(first, f"returned {len(returned)} objects, expected {len(objects)}")
            failure = INVALID_OBJECT
            converted = await run_in_thread_if(large, self._validate, objects, returned, api_version, response)
            failure = SUCCESS
        except (CallFailed, InvalidReview) as error:
            raise webhook_error(first, f"failed: {error}") from error
        finally:
            source, target = first["apiVersion"].rpartition("/")[2], api_version.rpartition("/")[2]
            self._metrics.observe(CallLabels(self._crd_name, source, target, failure), time.perf_counter() - started)
        return converted

    def _validate(
        self, originals: Sequence[JsonObject], returned: Sequence[Json], api_version: str, response: ReviewResponse
    ) -> list[JsonObject]:
        return [
            validate_converted(
                original,
                returned[index],
                api_version,
                raw_json=partial(response.raw_object, index),
                kube=self._kube,
                index=index if len(originals) > 1 else None,
            )
            for index, original in enumerate(originals)
        ]
