"""The webhook's side of a ConversionReview, for a user's Python function.

``crdkit versions serve``, the option ``--using`` of a server and the pytest fixture all convert with this module.
"""

import asyncio
import logging
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.conversion.function import ConversionFunction, describe_exception, locate_exception
from crdkit.apiserver.webhooks.caller import CallFailed, WebhookResponse
from crdkit.apiserver.webhooks.client_config import ClientConfig
from crdkit.apiserver.webhooks.documents import REVIEW_VERSIONS
from crdkit.apiserver.webhooks.functions import call, encode_response

logger = logging.getLogger(__name__)

_API_VERSIONS: Final = tuple(f"apiextensions.k8s.io/{version}" for version in REVIEW_VERSIONS)


class MalformedReview(ValueError):
    """The body of a request is not a ConversionReview. The message quotes nothing from it."""


def convert_objects(function: ConversionFunction, request: JsonObject) -> JsonObject:
    """Return the ``response`` for the ``request`` of a ConversionReview. Raises whatever the function raises."""
    desired = request["desiredAPIVersion"]
    converted = [
        obj if obj.get("apiVersion") == desired else call(function, obj, desired) for obj in request["objects"]
    ]
    return {"result": {"status": "Success"}, "convertedObjects": converted}


class Responder(NamedTuple):
    """Responds to ConversionReviews with a ``function``. ``log`` gets a line for each failure, without any object."""

    function: ConversionFunction
    log: Callable[[str], object] = logger.warning

    async def respond(self, body: bytes) -> bytes:
        """Return the body of the response, which reports a failure of the function too. Raises `MalformedReview`."""
        result: Future[bytes] = Future()
        # With a pool, a function that hangs would hold up later calls, and keep the process from exiting.
        threading.Thread(target=self._run, args=(body, result), name="conversion", daemon=True).start()
        return await asyncio.wrap_future(result)

    async def post(self, config: ClientConfig, body: bytes, *, timeout_seconds: float) -> WebhookResponse:
        """Respond in place of the webhook at ``config``, as a `Caller`. Raises `CallFailed`."""
        try:
            return WebhookResponse(await asyncio.wait_for(self.respond(body), timeout_seconds))
        except TimeoutError as error:
            raise CallFailed("context deadline exceeded") from error

    def _run(self, body: bytes, result: Future[bytes]) -> None:
        if result.set_running_or_notify_cancel():
            try:
                result.set_result(self._convert(_decode(body)))
            except Exception as error:  # noqa: BLE001 (`respond` raises it)
                result.set_exception(error)

    def _convert(self, review: JsonObject) -> bytes:
        try:
            return encode_response(review, convert_objects(self.function, review["request"]))
        except BaseException as error:  # noqa: BLE001 (even sys.exit must fail only this request)
            location = locate_exception(error)
            place = " ({}:{})".format(*location) if location else ""
            # An exception's message often quotes the object, so only the sender of that object gets it.
            self.log(f"the conversion function failed: {type(error).__name__}{place}")
            message = describe_exception(error) + place
            return encode_response(review, {"result": {"status": "Failure", "message": message}})


def _decode(body: bytes) -> JsonObject:
    try:
        review: JsonObject = json.decode(body)
    except json.JsonError:
        raise MalformedReview("the body is not valid JSON") from None
    match review:
        case {
            "kind": "ConversionReview",
            "apiVersion": api_version,
            "request": {"uid": str(), "desiredAPIVersion": str(), "objects": list(objects)},
        } if api_version in _API_VERSIONS and all(isinstance(obj, dict) for obj in objects):
            return review
    raise MalformedReview(f"the body is not a request in a ConversionReview of {' or '.join(_API_VERSIONS)}")
