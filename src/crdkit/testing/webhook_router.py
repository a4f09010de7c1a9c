"""Sends webhook calls to Python functions and to local servers that stand in for Services."""

import asyncio
import logging
from collections.abc import Callable, Mapping
from dataclasses import replace

from crdkit.apimachinery.gocompat import json
from crdkit.apiserver.conversion.function import describe_exception
from crdkit.apiserver.trace.entries import Category, Note
from crdkit.apiserver.trace.trace import Trace
from crdkit.apiserver.webhooks.caller import (
    Caller,
    CallFailed,
    CallSkipped,
    ServiceNotFound,
    UnresolvedService,
    WebhookResponse,
)
from crdkit.apiserver.webhooks.client_config import ClientConfig, Service
from crdkit.apiserver.webhooks.functions import ReviewFunction, encode_response

logger = logging.getLogger(__name__)

type Route = ReviewFunction | ClientConfig


class WebhookRouter:
    """Intercepts the test server's webhook calls, to send them to Python functions or local ports.

    ``routes`` maps a webhook's host name to its replacement. Calls to other hosts go out through ``network``.
    If a call fails because its Service has no server, the remedy is added to ``trace``. ``on_assertion`` gets the
    exception of a function whose assertion has failed.
    """

    def __init__(
        self,
        routes: Mapping[str, Route],
        trace: Trace,
        on_assertion: Callable[[BaseException], object],
        network: Caller,
    ) -> None:
        self._routes = routes
        self._trace = trace
        self._on_assertion = on_assertion
        self._network = network

    async def post(self, config: ClientConfig, body: bytes, *, timeout_seconds: float) -> WebhookResponse:
        """Deliver an AdmissionReview or ConversionReview to a webhook and return its response. Raises `CallFailed`.

        A Python function runs in a separate thread, so that it can make requests to the server itself.
        """
        route = self._routes.get(config.service.host if config.service else config.host, config)
        if isinstance(route, ClientConfig):
            return await self._send(replace(route, path=config.path), body, timeout_seconds)
        try:
            return WebhookResponse(
                await asyncio.wait_for(asyncio.to_thread(self._review, route, body), timeout_seconds)
            )
        except TimeoutError as error:
            raise CallFailed("context deadline exceeded") from error

    async def _send(self, config: ClientConfig, body: bytes, timeout_seconds: float) -> WebhookResponse:
        try:
            return await self._network.post(config, body, timeout_seconds=timeout_seconds)
        except (ServiceNotFound, UnresolvedService, CallSkipped) as error:
            assert config.service is not None
            review = json.decode(body)
            if review["kind"] == "ConversionReview":
                self._trace.add(_conversion_hint(config.service, review["request"]["objects"][0]["kind"]))
            elif not isinstance(error, CallSkipped):  # Only admission can do without its webhook.
                self._trace.add(_admission_hint(config.service))
            raise

    def _review(self, function: ReviewFunction, body: bytes) -> bytes:
        review = json.decode(body)
        try:
            return encode_response(review, function(review["request"]))
        except BaseException as error:  # includes pytest.fail and sys.exit, which must not stop the server
            logger.exception("a webhook function failed")
            # Tests raise other exceptions on purpose, to see what happens when a webhook fails.
            if isinstance(error, AssertionError) or not isinstance(error, Exception | SystemExit):
                self._on_assertion(error)
            raise CallFailed(describe_exception(error)) from error


def _conversion_hint(service: Service, kind: str) -> Note:
    message = (
        f"The conversion webhook of {kind} had no server behind the Service {service.namespace}/{service.name}. "
        f'To convert with a Python function, call apiserver.webhooks.convert("{kind}", function). '
    )
    return Note(Category.NO_SERVER, message + _own_server_hint(service))


def _admission_hint(service: Service) -> Note:
    message = (
        f"An admission webhook had no server behind the Service {service.namespace}/{service.name}. "
        "To skip such webhooks, set the ini option crdkit_skip_unresolved_webhooks = true. "
    )
    return Note(Category.NO_SERVER, message + _own_server_hint(service))


def _own_server_hint(service: Service) -> str:
    call = f'apiserver.webhooks.service("{service.name}", namespace="{service.namespace}")'
    return f"To run your own webhook server, call {call}."
