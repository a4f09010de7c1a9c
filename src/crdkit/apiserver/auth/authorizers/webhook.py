"""Authorizes requests with a webhook."""

import logging
from pathlib import Path

import msgspec

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.auth import selectors
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import NO_OPINION, Decision, Permissions
from crdkit.apiserver.auth.authorizers.configuration import WebhookSection, seconds
from crdkit.apiserver.auth.expiring_cache import ExpiringCache
from crdkit.apiserver.auth.expressions import Expression, ExpressionFailed
from crdkit.apiserver.auth.review_webhook import ReviewWebhook
from crdkit.apiserver.auth.user import User
from crdkit.apiserver.webhooks.caller import Caller, CallFailed

logger = logging.getLogger(__name__)


class _Status(msgspec.Struct, frozen=True):
    allowed: bool = False
    denied: bool = False
    reason: str = ""


class WebhookAuthorizer:
    """Sends a SubjectAccessReview for each request that meets the match conditions.

    The constructor raises `OSError` or `ValueError` if the webhook's kubeconfig is invalid.
    """

    def __init__(self, section: WebhookSection, caller: Caller, cache: ExpiringCache, kube: KubeVersion) -> None:
        self._section, self._cache, self._kube = section, cache, kube
        kubeconfig, version = Path(section.connection_info.kube_config_file), section.subject_access_review_version
        self._webhook = ReviewWebhook(
            caller, kubeconfig, "SubjectAccessReview", version, kube, seconds(section.timeout)
        )
        self._conditions = [Expression(item.expression, "request", kube) for item in section.match_conditions]

    async def authorize(self, user: User, request: RequestAttributes) -> Decision:
        """Return the webhook's decision. If a condition or the call fails, the failure policy decides."""
        spec = _review_spec(user, request, self._kube)
        try:
            if not self._matches(spec):
                return NO_OPINION
            status = await self._status(spec)
        except (ExpressionFailed, CallFailed) as error:
            logger.warning("the authorization webhook has not decided: %s", error)
            return Decision(allowed=False, denied=self._section.failure_policy == "Deny", error=str(error))
        if status.allowed and status.denied:
            contradiction = "webhook subject access review returned both allow and deny response"
            return Decision(False, status.reason, denied=True, error=contradiction)
        return Decision(status.allowed, status.reason, status.denied)

    def permissions(self, user: User, namespace: str) -> Permissions:
        """Return no rules, since a webhook cannot list them."""
        return Permissions((), "webhook authorizer does not support user rule resolution", incomplete=True)

    def _matches(self, spec: JsonObject) -> bool:
        """Return False if any condition is false. Otherwise, raise `ExpressionFailed` if any has failed."""
        failures = []
        for condition in self._conditions:
            try:
                if not condition.evaluate(spec):
                    return False
            except ExpressionFailed as error:
                failures.append(f"cel evaluation error: {error}")
        if failures:
            raise ExpressionFailed(errors.join_messages(failures))
        return True

    async def _status(self, spec: JsonObject) -> _Status:
        sent = _without_empty_fields(spec)
        if self._webhook.version == "v1beta1" and "groups" in sent:
            sent["group"] = sent.pop("groups")
        question = json.encode(sent, sort=True)
        status: _Status | None = self._cache.get(self, question)
        if status is None:
            status = await self._webhook.send({"spec": sent, "status": {"allowed": False}}, _Status)
            self._cache.put(self, question, status, self._section.cache_seconds(allowed=status.allowed))
        return status


def _review_spec(user: User, request: RequestAttributes, kube: KubeVersion) -> JsonObject:
    """Return the spec of a SubjectAccessReview as match conditions see it, with its empty fields."""
    spec = user.to_user_info()
    spec["user"] = spec.pop("username")
    if not request.is_resource:
        return {"nonResourceAttributes": {"path": request.path, "verb": request.verb}, **spec}
    fields = ("namespace", "verb", "group", "version", "resource", "subresource", "name")
    attributes = {name: getattr(request, name) for name in fields}
    for name, requirements in selectors.requirements(request, kube).items():
        if requirements:
            attributes[name] = {"requirements": requirements}
    return {"resourceAttributes": attributes, **spec}


def _without_empty_fields(fields: JsonObject) -> JsonObject:
    return {
        name: _without_empty_fields(value) if name.endswith("Attributes") else value
        for name, value in fields.items()
        if value
    }
