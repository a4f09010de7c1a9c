"""A single admission webhook: evaluating its match conditions and calling it."""

import logging
from dataclasses import replace
from functools import cached_property

from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta.offload import run_in_thread, run_in_thread_if
from crdkit.apimachinery.meta.status import StatusError, bad_request, forbidden, internal_error
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.uids import new_uid
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decode_errors import DecodeError
from crdkit.apiserver.admission.attributes import Attributes, EquivalentResource
from crdkit.apiserver.admission.cel.compilation import Compiler
from crdkit.apiserver.admission.cel.evaluation import Activation, ExpressionFailed, evaluate_without_blocking
from crdkit.apiserver.admission.cel.match_conditions import MatchConditions
from crdkit.apiserver.admission.versioned import Objects
from crdkit.apiserver.admission.webhooks.credentials import CredentialsByHost
from crdkit.apiserver.admission.webhooks.review import (
    AdmissionResponse,
    InvalidResponse,
    decode_response,
    encode_request,
)
from crdkit.apiserver.trace.decisions import note_webhook_failure
from crdkit.apiserver.webhooks.caller import Caller, CallFailed, CallSkipped, UnresolvedService
from crdkit.apiserver.webhooks.client_config import ClientConfig
from crdkit.apiserver.webhooks.documents import DocumentError, is_large_document, select_review_version
from crdkit.apiserver.webhooks.responses import call_webhook

logger = logging.getLogger(__name__)


class WebhookError(Exception):
    """A webhook call failed. The webhook's failurePolicy decides whether the request is rejected."""

    def __init__(self, name: str, reason: str) -> None:
        super().__init__(f"failed calling webhook {quote(name)}: {reason}")


class Webhook:
    """An item of the ``webhooks`` list of a mutating or validating webhook configuration.

    If ``is_local``, crdkit has its own CA for a Service, so the ``caBundle`` may be any placeholder.
    """

    def __init__(
        self, spec: JsonObject, kube: KubeVersion, credentials: CredentialsByHost | None, *, is_local: bool
    ) -> None:
        self.spec = spec
        self.name: str = spec["name"]
        self.ignores_failures: bool = spec["failurePolicy"] == "Ignore"
        self._kube, self._is_local, self._was_skipped = kube, is_local, False
        self._credentials = credentials
        self._conditions: MatchConditions | None = None

    @cached_property
    def _client_config(self) -> ClientConfig:
        config = ClientConfig.parse(self.spec["clientConfig"], self._kube)
        return replace(config, credentials=self._credentials.find(config.host)) if self._credentials else config

    async def conditions_match(self, activation: Activation) -> bool:
        """Return whether the webhook's matchConditions hold. Raises `StatusError` (403) if they cannot be evaluated."""
        if not self.spec.get("matchConditions"):
            return True
        if self._conditions is None:
            self._conditions = await run_in_thread(MatchConditions, self.spec, Compiler(self._kube))
        try:
            return await evaluate_without_blocking(self._conditions.match, activation)
        except ExpressionFailed as error:
            raise forbidden(activation.attributes.group_resource, activation.attributes.name, str(error)) from error

    async def call(
        self, caller: Caller, attributes: Attributes, matched: EquivalentResource, objects: Objects, *, mutating: bool
    ) -> AdmissionResponse:
        """Call the webhook and add its warnings and audit annotations to ``attributes``.

        Raises `StatusError` if it denies the request, and `WebhookError` if the call fails.
        """
        if attributes.dry_run and self.spec["sideEffects"] not in ("None", "NoneOnDryRun"):
            raise bad_request(f"admission webhook {quote(self.name)} does not support dry run")
        response = await self._review(caller, attributes.admission_request(matched), objects, mutating=mutating)
        for key, value in response.audit_annotations.items():
            attributes.annotations[f"{self.name}/{key}"] = value
        attributes.warnings.extend(response.warnings)
        if not response.allowed:
            raise self._denial(response.status)
        return response

    async def _review(
        self, caller: Caller, request: JsonObject, objects: Objects, *, mutating: bool
    ) -> AdmissionResponse:
        config, uid = self._client_config, new_uid()
        version = select_review_version(self.spec["admissionReviewVersions"] or ())
        if version is None:
            reason = "webhook does not accept known AdmissionReview versions (v1, v1beta1)"
            raise WebhookError(self.name, f"could not create admission objects: {reason}")
        if config.ca_bundle and b"-----BEGIN" not in config.ca_bundle and not (self._is_local and config.service):
            reason = "unable to load root certificates: unable to parse bytes as PEM block"
            raise WebhookError(self.name, f"could not get REST client: {reason}")
        body = encode_request(version, uid, request, objects)
        try:
            data = await call_webhook(caller, config, body, timeout_seconds=self.spec["timeoutSeconds"])
            return await run_in_thread_if(
                is_large_document(data), decode_response, data, version, uid, self._kube, mutating=mutating
            )
        except CallSkipped as error:
            warning = f"skipped the admission webhook {quote(self.name)}, whose {error}"
            note_webhook_failure(warning, is_ignored=True)
            if not self._was_skipped:  # Many clients ignore warnings.
                logger.warning("%s", warning)
                self._was_skipped = True
            return AdmissionResponse(True, {}, b"", "", [warning], {})
        except UnresolvedService as error:
            advice = "or start crdkit with --skip-unresolved-webhooks"
            raise WebhookError(self.name, f"failed to call webhook: {error}, {advice}") from error
        except (CallFailed, DocumentError, DecodeError) as error:
            raise WebhookError(self.name, f"failed to call webhook: {error}") from error
        except InvalidResponse as error:
            raise WebhookError(self.name, f"received invalid webhook response: {error}") from error

    def failure(self, error: WebhookError) -> StatusError | None:
        """Record a failed call, and return the error that rejects the request, or None if failurePolicy is Ignore."""
        note_webhook_failure(str(error), is_ignored=self.ignores_failures)
        return None if self.ignores_failures else internal_error(str(error))

    def _denial(self, result: JsonObject) -> StatusError:
        """Build the error to send to the client when this webhook denies a request with the Status ``result``."""
        prefix = f"admission webhook {quote(self.name)} denied the request"
        reason = result.get("message") or result.get("reason")
        status = {
            "kind": "Status",
            "apiVersion": "v1",
            "metadata": result.get("metadata") or {},
            "status": "Failure" if result.get("status", "") in ("", "Success") else result["status"],
            "message": f"{prefix}: {reason}" if reason else f"{prefix} without explanation",
            **{name: result[name] for name in ("reason", "details") if result.get(name)},
            "code": min(max(result.get("code") or 0, 400), 599),
        }
        return StatusError(status)
