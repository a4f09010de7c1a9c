"""The ``Webhook`` conversion strategy of CRDs: sends a ConversionReview and validates the returned object.

See https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definition-versioning/.
"""

import time
from functools import cached_property, partial
from typing import Final

from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.offload import run_in_thread_if, run_on_event_loop
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.uids import new_uid
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.conversion.converter import webhook_error
from crdkit.apiserver.conversion.metrics import (
    CALL_FAILED,
    INVALID_OBJECT,
    MALFORMED,
    PARTIAL,
    SUCCESS,
    CallLabels,
    ConversionMetrics,
)
from crdkit.apiserver.conversion.review import InvalidReview, ReviewResponse, encode_request
from crdkit.apiserver.conversion.validation import validate_converted
from crdkit.apiserver.trace.decisions import note_webhook_failure
from crdkit.apiserver.webhooks.caller import Caller, CallFailed
from crdkit.apiserver.webhooks.client_config import ClientConfig
from crdkit.apiserver.webhooks.documents import is_large_document, select_review_version
from crdkit.apiserver.webhooks.responses import call_webhook

_TIMEOUT_SECONDS: Final = 30.0


class WebhookConverter:
    """Converts objects by calling the webhook in a CRD's ``spec.conversion``."""

    def __init__(
        self, crd_name: str, conversion: JsonObject, caller: Caller, metrics: ConversionMetrics, *, kube: KubeVersion
    ) -> None:
        self._crd_name = crd_name
        self._webhook: JsonObject = conversion["webhook"]
        self._caller, self._metrics = caller, metrics
        self._kube = kube

    @cached_property
    def _client_config(self) -> ClientConfig:
        return ClientConfig.parse(self._webhook["clientConfig"], self._kube)

    async def convert(self, obj: JsonObject, api_version: str) -> JsonObject:
        """Convert the object by webhook and record the call in the metrics. Raises `ConversionFailed`."""
        return await run_on_event_loop(partial(self._convert, obj, api_version))

    async def _convert(self, obj: JsonObject, api_version: str) -> JsonObject:
        version = select_review_version(self._webhook["conversionReviewVersions"])
        if version is None:
            raise ConversionFailed("no supported conversion review versions")
        uid, started = new_uid(), time.perf_counter()
        failure = CALL_FAILED  # the metric label to use if the next step fails
        try:
            body = encode_request(version, uid, obj, api_version)
            data = await call_webhook(self._caller, self._client_config, body, timeout_seconds=_TIMEOUT_SECONDS)
            large = is_large_document(data)
            response = await run_in_thread_if(large, ReviewResponse, data, version, self._kube)
            failure = MALFORMED
            returned = response.objects(uid)
            failure = PARTIAL
            if len(returned) != 1:
                raise webhook_error(obj, f"returned {len(returned)} objects, expected 1")
            failure = INVALID_OBJECT
            validate = partial(validate_converted, raw_json=response.raw_object, kube=self._kube)
            converted = await run_in_thread_if(large, validate, obj, returned[0], api_version)
            failure = SUCCESS
        except (CallFailed, InvalidReview) as error:
            conversion_error = webhook_error(obj, f"failed: {error}")
            note_webhook_failure(str(conversion_error), is_ignored=False)
            raise conversion_error from error
        finally:
            source, target = obj["apiVersion"].rpartition("/")[2], api_version.rpartition("/")[2]
            self._metrics.observe(CallLabels(self._crd_name, source, target, failure), time.perf_counter() - started)
        return converted
