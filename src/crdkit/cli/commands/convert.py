"""``crdkit convert``: convert custom resources to another version."""

from __future__ import annotations

import asyncio
import importlib
import sys

import click

from crdkit.cli import options, reporting
from crdkit.conversion.function import ConversionFunction, describe_exception
from crdkit.gocompat import yaml_writer
from crdkit.meta.version import KubeVersion
from crdkit.offline.convert import InvalidInput, convert_all
from crdkit.webhooks.services import ServiceResolver


@click.command(
    epilog=options.examples(
        "convert crd.yaml objects.yaml --to v2", "convert crd.yaml objects.yaml --to v2 --using hooks:convert"
    )
)
@options.inputs
@click.option("--to", "version", required=True, metavar="VERSION", help="Target version, such as v1 or example.com/v1.")
@click.option(
    "--using",
    metavar="MODULE:FUNCTION",
    help="Python function to call instead of the webhook, with the object and the target apiVersion.",
)
@options.services
@options.kube_version
def convert(
    *,
    paths: tuple[str, ...],
    filenames: tuple[str, ...],
    version: str,
    using: str | None,
    services: tuple[str, ...],
    kube_version: KubeVersion,
) -> None:
    """Convert custom resources to another version of their CRD and print them as YAML.

    Each PATH is a YAML or JSON file, a directory (read recursively), a glob pattern, or - for standard input.
    Include the CRDs; they are not printed. A CRD's conversion webhook is called unless --using is given.

    Exits with 0 on success, 1 if an object could not be converted, and 2 if the input could not be read.
    """
    resolver = options.parsed("--service-resolver", ServiceResolver.parse, services)
    with reporting.progress() as progress:
        inputs = reporting.read([*paths, *filenames], progress)
    try:
        function = _import_function(using) if using else None
        results = asyncio.run(convert_all(inputs, version, kube=kube_version, function=function, services=resolver))
    except InvalidInput as error:
        reporting.fail(str(error))
    if not results:
        click.echo("crdkit: no objects found to convert", err=True)
    separator = ""
    for result in results:
        if isinstance(result, str):
            click.echo(result, err=True)
        else:
            click.echo(separator + yaml_writer.encode(result).decode(), nl=False)
            separator = "---\n"
    sys.exit(1 if any(isinstance(result, str) for result in results) else 0)


def _import_function(reference: str) -> ConversionFunction:
    """Import ``module:function``, searching the working directory first."""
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
