"""Calls the conversion under test, within a time limit, and repeats each call that fails.

Every call of the test goes through `TimedConverter`, so this is the one place that notices a conversion which fails
only sometimes. It also records which failures are *crashes*, such as a Go panic, as opposed to orderly rejections.
"""

import asyncio
import time
from http import HTTPStatus
from typing import Final

from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.conversion.converter import Converter, webhook_error
from crdkit.apiserver.conversion.function import FunctionConverter, FunctionFailed
from crdkit.apiserver.conversion.webhook import WebhookConverter
from crdkit.apiserver.http_client import UnusableResponse
from crdkit.apiserver.webhooks.caller import CallFailed, ConnectFailed, ErrorResponse
from crdkit.checkers.limits import OutOfTime
from crdkit.checkers.report.progress import NO_PROGRESS, Progress
from crdkit.checkers.versions.tester.problems import Counterexample, Step, intermittent_failure

REPETITIONS: Final = 12
"""How often a request is repeated to see whether its result varies.

A result that varies in every second call is missed about once in 4,000 times. A rarer variation is missed more often,
which is why the order of lists is tested with several objects.
"""
_HANGING_SECONDS: Final = 5
"""If the time limit ends a webhook call that has taken longer than this, the call counts as a failed conversion.

A shorter call may just have begun too late, and is no evidence against the webhook.
"""
_RECOVERED_PANIC: Final = "internal error occurred during conversion"
"""The error with which controller-runtime responds after a panic."""
_BUGS: Final = (ArithmeticError, AttributeError, LookupError, NameError, RecursionError, TypeError)
"""The exceptions that Python raises for a bug. A function that rejects an object on purpose raises another exception,
such as `ValueError`."""
_SYSTEM_METADATA: Final = {
    "uid": "00000000-0000-4000-8000-000000000000",
    "creationTimestamp": "2025-01-01T00:00:00Z",
    "generation": 1,
}
"""The metadata that a server gives every object, and that a conversion may rely on."""


class Unreachable(Exception):
    """The conversion webhook cannot be called, or does not respond. ``str()`` is the server's message."""


class TimedConverter:
    """A `Converter` that raises `OutOfTime` after ``deadline``, in the seconds of `time.monotonic`.

    It raises `Unreachable` instead of `ConversionFailed` if the failure cannot depend on the object.
    """

    def __init__(self, converter: Converter, deadline: float, progress: Progress = NO_PROGRESS) -> None:
        self._converter = converter
        self._deadline = deadline
        self._progress = progress
        self.has_hung = False
        """Whether the time limit has interrupted a call of the user's function."""
        self.last_failure: tuple[JsonObject, str] | None = None
        """The object and the error of the latest call, if that has failed."""
        self.intermittent: Counterexample | None = None
        """The first failed call that succeeded when it was repeated. `convert` has returned that success."""
        self.locations: Final[dict[str, tuple[str, int]]] = {}
        """The file and the line at which the user's function raised an exception, by the message of the failure."""
        self.crashes: Final[dict[str, str]] = {}
        """How the conversion has crashed, by the message of the failure."""

    def check_time(self) -> None:
        """Raise `OutOfTime` if the deadline has passed."""
        if time.monotonic() > self._deadline:
            raise OutOfTime

    async def convert(self, obj: JsonObject, api_version: str) -> JsonObject:
        """Convert an object, with the metadata that the server would have given it. Repeat a call that fails."""
        try:
            return await self._call(obj, api_version)
        except ConversionFailed as error:
            converted = await self._retry(obj, api_version)
            if converted is None:
                raise
            if self.intermittent is None:
                source = obj["apiVersion"].rpartition("/")[2]
                target = api_version.rpartition("/")[2]
                steps = (Step("create", source), Step("get", target))
                self.intermittent = Counterexample(intermittent_failure(str(error)), obj, steps)
            return converted

    async def _retry(self, obj: JsonObject, api_version: str) -> JsonObject | None:
        """Repeat a failed call, several times if the conversion is known to be unreliable. Return None if all fail."""
        for _ in range(REPETITIONS if self.intermittent else 1):
            try:
                return await self._call(obj, api_version)
            except ConversionFailed:
                continue
            except OutOfTime, Unreachable:
                break  # The first failure must still be reported. The next call ends the test.
        return None

    async def _call(self, obj: JsonObject, api_version: str) -> JsonObject:
        """Call the conversion once, and record a failure in `last_failure` and `crashes`."""
        self.check_time()
        self._progress.advance(0)  # A single object with many problems can take minutes.
        # An object without metadata must stay without it, since server-side apply sends such objects.
        if obj.get("metadata"):
            obj = obj | {"metadata": _SYSTEM_METADATA | obj["metadata"]}
        self.last_failure = None
        try:
            if isinstance(self._converter, WebhookConverter):
                return await self._call_webhook(obj, api_version)
            # `check_conversion` runs without an event loop, so a function cannot get the webhook's asyncio timeout.
            return await self._call_function(obj, api_version)
        except ConversionFailed as error:
            self.last_failure = (obj, str(error))
            if crash := _describe_crash(error):
                self.crashes[str(error)] = crash
            raise

    async def _call_webhook(self, obj: JsonObject, api_version: str) -> JsonObject:
        """Call the webhook until the deadline at most. Raises `Unreachable` if no connection to it can be made."""
        remaining = self._deadline - time.monotonic()
        try:
            async with asyncio.timeout(remaining):
                return await self._converter.convert(obj, api_version)
        except TimeoutError as error:
            if remaining > _HANGING_SECONDS:
                raise webhook_error(obj, f"did not respond within {remaining:.0f} seconds") from error
            raise OutOfTime from error
        except ConversionFailed as error:
            if isinstance(error.__cause__, ConnectFailed):
                raise Unreachable(str(error)) from error
            raise

    async def _call_function(self, obj: JsonObject, api_version: str) -> JsonObject:
        """Call a converter that is no webhook, and record where the user's function fails, or that it hangs."""
        try:
            return await self._converter.convert(obj, api_version)
        except OutOfTime:
            self.has_hung = isinstance(self._converter, FunctionConverter)
            raise
        except FunctionFailed as error:
            if error.location:
                self.locations[str(error)] = error.location
            raise


def _describe_crash(error: ConversionFailed) -> str:
    """Return how a conversion has crashed, or "" if it has failed in an orderly way."""
    cause = error.__cause__
    if isinstance(error, FunctionFailed):
        return "the function has not handled this exception" if isinstance(cause, _BUGS) else ""
    if isinstance(cause, ErrorResponse) and cause.code == HTTPStatus.INTERNAL_SERVER_ERROR:
        return "the webhook responded with status 500, as after an unhandled exception; see its log"
    network_error = cause.__cause__ if isinstance(cause, CallFailed) else None
    if isinstance(network_error, ConnectionError) and not isinstance(network_error, UnusableResponse):
        return "the webhook closed the connection without a response, as Go does after a panic; see its log"
    if str(error).endswith(_RECOVERED_PANIC):
        return "controller-runtime responds so after a panic; see the webhook's log"
    return ""
