"""Calls a Python function as an admission or conversion webhook."""

import asyncio
import inspect
from collections.abc import Callable
from typing import Any

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject

type ReviewFunction = Callable[[JsonObject], JsonObject]
"""Takes the ``request`` of an AdmissionReview or ConversionReview and returns its ``response``."""


def call(function: Callable[..., Any], *arguments: object) -> Any:
    """Call a user's function, which may be ``async``, in a thread that has no event loop."""
    result = function(*arguments)
    return asyncio.run(result) if inspect.iscoroutine(result) else result


def encode_response(review: JsonObject, response: JsonObject) -> bytes:
    """Encode the body with which a webhook responds to an AdmissionReview or ConversionReview."""
    type_meta = {"kind": review["kind"], "apiVersion": review["apiVersion"]}
    return json.encode({**type_meta, "response": {"uid": review["request"]["uid"], **response}})
