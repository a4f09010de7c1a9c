"""An in-process conversion webhook and objects to convert."""

import asyncio
import json
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.conversion.metrics import ConversionMetrics
from crdkit.apiserver.conversion.webhook import WebhookConverter
from crdkit.apiserver.webhooks.caller import WebhookResponse
from crdkit.apiserver.webhooks.client_config import ClientConfig

Json = Any
V1, V1BETA1 = "example.com/v1", "example.com/v1beta1"


def ferry(name: str = "a", *, version: str = V1BETA1, labels: Json = None, **spec: Json) -> Json:
    metadata = {"name": name, "namespace": "default", "uid": f"uid-of-{name}", "generation": 1}
    if labels is not None:
        metadata["labels"] = labels
    return {"apiVersion": version, "kind": "Ferry", "metadata": metadata, "spec": spec}


def hostport(obj: Json, api_version: str) -> Json:
    """``hostPort`` in v1beta1 is ``host`` and ``port`` in v1."""
    spec = obj.get("spec") or {}
    if api_version.endswith("/v1") and "hostPort" in spec:
        spec["host"], spec["port"] = spec.pop("hostPort").split(":")
    elif api_version.endswith("/v1beta1") and "host" in spec:
        spec["hostPort"] = f"{spec.pop('host')}:{spec.pop('port')}"
    return {**obj, "apiVersion": api_version}


Change = Callable[[Json], Json]
"""Turns a correct review into the response to send, as a review or as bytes."""


def good(review: Json) -> Json:
    return review


def review_response(change: Change, body: bytes) -> bytes:
    """Return the response body for a review request."""
    review = json.loads(body)
    request = review["request"]
    converted = [hostport(obj, request["desiredAPIVersion"]) for obj in request["objects"]]
    response = {"uid": request["uid"], "result": {"status": "Success"}, "convertedObjects": converted}
    changed = change({"apiVersion": review["apiVersion"], "kind": review["kind"], "response": response})
    return changed if isinstance(changed, bytes) else json.dumps(changed).encode()


@dataclass
class FakeWebhook:
    """Responds to reviews through ``change``. Objects named in ``held`` wait for their event."""

    change: Change = good
    reviews: list[Json] = field(default_factory=list)
    held: dict[str, asyncio.Event] = field(default_factory=dict)
    in_flight: int = 0
    max_in_flight: int = 0

    async def post(self, config: ClientConfig, body: bytes, *, timeout_seconds: float) -> WebhookResponse:
        review = json.loads(body)
        self.reviews.append(review)
        self.in_flight += 1
        self.max_in_flight = max(self.max_in_flight, self.in_flight)
        try:
            await asyncio.sleep(0)
            for name in self.names(review):
                if name in self.held:
                    await self.held[name].wait()
        finally:
            self.in_flight -= 1
        return WebhookResponse(review_response(self.change, body))

    @staticmethod
    def names(review: Json) -> list[str]:
        return [obj["metadata"]["name"] for obj in review["request"]["objects"]]

    @property
    def converted(self) -> list[str]:
        """The names of all objects received, in order."""
        return [name for review in self.reviews for name in self.names(review)]


def conversion(*reviews: str, ca_bundle: str = "", url: str = "https://hooks.example/convert") -> Json:
    """Return a CRD's ``spec.conversion``."""
    client = {"url": url, **({"caBundle": ca_bundle} if ca_bundle else {})}
    return {
        "strategy": "Webhook",
        "webhook": {"clientConfig": client, "conversionReviewVersions": list(reviews or ("v1",))},
    }


def converter(webhook: FakeWebhook, *reviews: str) -> WebhookConverter:
    return WebhookConverter("ferries.example.com", conversion(*reviews), webhook, ConversionMetrics(), kube=V1_36)
