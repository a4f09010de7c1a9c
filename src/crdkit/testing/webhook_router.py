"""Sends webhook calls to Python functions and to local servers that stand in for Services."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import TypeAlias

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.conversion.function import describe_exception
from crdkit.apiserver.webhooks.caller import Caller, CallFailed, WebhookResponse
from crdkit.apiserver.webhooks.client_config import ClientConfig

logger = logging.getLogger(__name__)

ReviewFunction: TypeAlias = Callable[[JsonObject], JsonObject]
"""Takes the ``request`` of an AdmissionReview or ConversionReview and returns its ``response``."""
Route: TypeAlias = ReviewFunction | ClientConfig


class WebhookRouter:
    """Intercepts the test server's webhook calls, to send them to Python functions or local ports.

    ``routes`` maps a webhook's host name to its replacement. Calls to other hosts go out through ``network``.
    """

    def __init__(self, routes: Mapping[str, Route], network: Caller) -> None:
        self._routes, self._network = routes, network

    async def post(self, config: ClientConfig, body: bytes, *, timeout_seconds: float) -> WebhookResponse:
        """Deliver an AdmissionReview or ConversionReview to a webhook and return its response. Raises `CallFailed`.

        A Python function runs in a separate thread, so that it can make requests to the server itself.
        """
        route = self._routes.get(config.service.host if config.service else config.host, config)
        if isinstance(route, ClientConfig):
            return await self._network.post(replace(route, path=config.path), body, timeout_seconds=timeout_seconds)
        try:
            return WebhookResponse(await asyncio.wait_for(asyncio.to_thread(_review, route, body), timeout_seconds))
        except TimeoutError as error:
            raise CallFailed("context deadline exceeded") from error


def _review(function: ReviewFunction, body: bytes) -> bytes:
    review = json.decode(body)
    request = review.pop("request")
    try:
        return json.encode({**review, "response": {"uid": request["uid"], **function(request)}})
    except BaseException as error:  # includes pytest.fail and sys.exit, which must not stop the server
        logger.exception("a webhook function failed")
        raise CallFailed(describe_exception(error)) from error
