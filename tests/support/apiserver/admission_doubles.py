"""In-process admission webhooks, and builders for webhook configurations and policies."""

import base64
import json
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from crdkit.apiserver.webhooks.caller import CallFailed, WebhookResponse
from crdkit.apiserver.webhooks.client_config import ClientConfig

Json = Any
Handler = Callable[[Json], Json]
"""Maps an AdmissionRequest to the fields of the response, other than its uid."""

GROUP = "example.com"
HOOK = "check.example.com"
KILNS = {"apiGroups": [GROUP], "apiVersions": ["v1"], "operations": ["*"], "resources": ["kilns"]}


@dataclass
class FakeWebhooks:
    """A webhook caller that dispatches on the URL path and records each call."""

    handlers: dict[str, Handler] = field(default_factory=dict)
    reviews: list[Json] = field(default_factory=list)
    paths: list[str] = field(default_factory=list)
    timeout_seconds: list[float] = field(default_factory=list)

    async def post(self, config: ClientConfig, body: bytes, *, timeout_seconds: float) -> WebhookResponse:
        review = json.loads(body)
        self.reviews.append(review)
        self.paths.append(config.path)
        self.timeout_seconds.append(timeout_seconds)
        response = self.handlers[config.path](review["request"])
        if isinstance(response, CallFailed):
            raise response
        if isinstance(response, bytes):
            return WebhookResponse(response)
        envelope = {"apiVersion": review["apiVersion"], "kind": review["kind"]}
        if response is not None:
            envelope["response"] = {"uid": review["request"]["uid"], **response}
        return WebhookResponse(json.dumps(envelope).encode())

    @property
    def requests(self) -> list[Json]:
        return [review["request"] for review in self.reviews]


def allow(_: Json) -> Json:
    return {"allowed": True}


def deny(message: str = "no", **status: Json) -> Handler:
    return lambda _: {"allowed": False, "status": {"message": message, **status}}


def respond(**response: Json) -> Handler:
    return lambda _: {"allowed": True, **response}


def patch(*operations: Json, **response: Json) -> Handler:
    """Return a handler that allows the request with a JSON patch. Keyword arguments override response fields."""
    encoded = base64.b64encode(json.dumps(list(operations)).encode()).decode()
    return lambda _: {"allowed": True, "patchType": "JSONPatch", "patch": encoded, **response}


def add(path: str, value: Json) -> Json:
    return {"op": "add", "path": path, "value": value}


def trace(name: str) -> Handler:
    """Return a handler that appends a name to the object's ``spec.trace``."""

    def run(request: Json) -> Json:
        seen = request["object"]["spec"].get("trace", [])
        return patch(add("/spec/trace", [*seen, name]))(request)

    return run


def webhook(path: str = "/check", name: str = HOOK, **fields: Json) -> Json:
    return {
        "name": name,
        "clientConfig": {"url": f"https://hooks.example{path}"},
        "rules": [KILNS],
        "sideEffects": "None",
        "admissionReviewVersions": ["v1"],
        **fields,
    }


def configuration(*webhooks: Json, kind: str = "Validating", name: str = "c") -> Json:
    return {
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": f"{kind}WebhookConfiguration",
        "metadata": {"name": name},
        "webhooks": list(webhooks or (webhook(),)),
    }


def policy(*validations: Json, kind: str = "Validating", name: str = "p", **spec: Json) -> Json:
    """Return a policy for kilns. Each validation is an expression or a complete validation object."""
    items = [{"expression": validation} if isinstance(validation, str) else validation for validation in validations]
    return {
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": f"{kind}AdmissionPolicy",
        "metadata": {"name": name},
        "spec": {"matchConstraints": {"resourceRules": [KILNS]}, **({"validations": items} if items else {}), **spec},
    }


def mutating(*mutations: Json, name: str = "p", **spec: Json) -> Json:
    """Return a mutating policy for kilns. An expression that starts with ``[`` is a JSON patch."""
    items = [
        {"patchType": "JSONPatch", "jsonPatch": {"expression": mutation}}
        if mutation.startswith("[")
        else {"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": mutation}}
        for mutation in mutations
    ]
    return policy(kind="Mutating", name=name, mutations=items, **{"reinvocationPolicy": "Never", **spec})


def binding(kind: str = "Validating", name: str = "b", of: str = "p", **spec: Json) -> Json:
    actions = {"validationActions": ["Deny"]} if kind == "Validating" else {}
    return {
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": f"{kind}AdmissionPolicyBinding",
        "metadata": {"name": name},
        "spec": {"policyName": of, **actions, **spec},
    }


ALL = {**KILNS, "resources": ["kilns", "kilns/*"]}
