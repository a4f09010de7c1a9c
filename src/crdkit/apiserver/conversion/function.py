"""Converts custom resources with a user's Python function in place of a conversion webhook, for offline tools.

The function's results are validated like those of a webhook.
"""

import traceback
from collections.abc import Callable

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.conversion.validation import validate_converted

ConversionFunction = Callable[[JsonObject, str], JsonObject]
"""Takes an object, which it may modify, and the desired apiVersion, and returns the converted object."""


class FunctionFailed(ConversionFailed):
    """A user's conversion function has raised an exception. ``location`` is its file and line, if they are known."""

    def __init__(self, message: str, location: tuple[str, int] | None = None) -> None:
        if location:
            file, line = location
            message += f" ({file}:{line})"
        super().__init__(message)
        self.location = location


def describe_exception(error: BaseException) -> str:
    """Format an exception from a user's conversion code as one line, such as ``KeyError: 'spec'``."""
    return f"{type(error).__name__}: {' '.join(str(error).split())}".removesuffix(": ")


def locate_exception(error: BaseException) -> tuple[str, int] | None:
    """Return the file and the line at which the user's conversion function raised an error, or None if unknown.

    That is the deepest traceback frame in the function's own file, so frames in libraries are skipped.
    """
    places = [
        (frame.f_code.co_filename, line or 1)
        for frame, line in traceback.walk_tb(error.__traceback__)
        if not frame.f_globals.get("__name__", "").startswith(("crdkit.", "asyncio."))
    ]
    own = [(file, line) for file, line in places if file == places[0][0]]
    return own[-1] if own else None


class FunctionConverter:
    """Converts custom resources between API versions by calling a user's Python function instead of a webhook."""

    def __init__(self, function: ConversionFunction, *, kube: KubeVersion) -> None:
        self._function = function
        self._kube = kube

    async def convert(self, obj: JsonObject, api_version: str) -> JsonObject:
        """Call the user's conversion function on a copy of ``obj``, and return the object in ``api_version``.

        Raises `ConversionFailed` if the function raises an exception, or if its result fails the checks that apply
        to a conversion webhook's result.
        """
        subject = f"conversion function for {obj['apiVersion']}, Kind={obj['kind']}"
        try:
            returned = self._function(json.decode(json.encode(obj)), api_version)
            converted = json.decode(json.encode(returned))
        except (Exception, SystemExit) as error:
            raise FunctionFailed(f"{subject} failed: {describe_exception(error)}", locate_exception(error)) from error
        if type(converted) is not dict:
            raise ConversionFailed(
                f"{subject} returned {'None' if converted is None else type(returned).__name__}, not an object"
            )
        return validate_converted(
            obj, converted, api_version, raw_json=lambda: json.encode(converted).decode(), kube=self._kube
        )
