"""The options that say how a command converts custom resources: with a webhook, or with a Python function."""

import importlib
import sys
from collections.abc import Callable
from functools import wraps
from typing import Any

from crdkit.apiserver.conversion.function import ConversionFunction, describe_exception
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.cli import options, reporting


def converter_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add ``--using`` and ``--service-resolver`` to a command, which receives ``function`` and ``services``."""

    @options.declared("using")
    @options.declared("service_resolver")
    @wraps(command)
    def wrapper(*, using: str | None, service_resolver: dict[str, str], **values: Any) -> Any:
        if using:
            options.reject_unused("cannot be used with --using", "service_resolver")
        function = import_function(using) if using else None
        return command(function=function, services=ServiceResolver(service_resolver, trust_loopback=True), **values)

    return wrapper


def import_function(reference: str) -> ConversionFunction:
    """Import ``module:function``, searching the working directory first. Exit with status 2 if that fails."""
    module, _, name = reference.partition(":")
    if not (module and name):
        reporting.fail(f"--using {reference}: not of the form MODULE:FUNCTION")
    sys.path.insert(0, "")
    try:
        function: ConversionFunction = getattr(importlib.import_module(module), name)
    except (Exception, SystemExit) as error:  # noqa: BLE001 (a module may raise anything)
        reporting.fail(f"--using {reference}: {describe_exception(error)}")
    if not callable(function):
        reporting.fail(f"--using {reference}: not a function")
    return function
