"""``crdkit versions convert``: convert custom resources to another version."""

from __future__ import annotations

import asyncio
import importlib
import sys
from dataclasses import replace
from typing import NoReturn

import click

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.conversion.function import ConversionFunction, describe_exception
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.versions.convert import convert_all
from crdkit.checkers.versions.round_trip import RoundTrip, run_round_trips
from crdkit.cli import inputs, options, reporting


@click.command(
    cls=options.Command,
    epilog=options.examples(
        "versions convert crd.yaml objects.yaml --to v2",
        "versions convert crd.yaml objects.yaml --to v2 --using hooks:convert",
        "versions convert crd.yaml --round-trip",
    ),
)
@options.inputs
@click.option("--to", "version", metavar="VERSION", help="Target version, such as v1 or example.com/v1.")
@click.option(
    "--using",
    metavar="MODULE:FUNCTION",
    help="Python function to call instead of the webhook, with the object and the target apiVersion.",
)
@click.option(
    "--round-trip",
    is_flag=True,
    help="Convert each object to another version and back, and list the fields that are lost. Without --to, every"
    " version is tried. If the input has no objects, crdkit generates some that set every field.",
)
@options.services
@options.kube_version
@inputs.read_options
@reporting.input_errors()
def convert(
    *,
    paths: tuple[str, ...],
    reading: ReadOptions,
    version: str | None,
    round_trip: bool,
    using: str | None,
    services: tuple[str, ...],
    kube_version: KubeVersion,
) -> None:
    """Convert custom resources to another version of their CRD and print them as YAML.

    Each PATH is read as by crdkit validate, which renders kustomizations and Helm charts.
    Include the CRDs; they are not printed. A CRD's conversion webhook is called unless --using is given.

    Exits with 0 on success, 1 if an object could not be converted, loses fields or is invalid afterwards, and 2 if
    the input could not be read.
    """
    if version is None and not round_trip:
        raise click.UsageError("Missing option '--to' or '--round-trip'.")
    resolver = replace(options.parsed("--service-resolver", ServiceResolver.parse, services), trust_loopback=True)
    with reporting.progress() as progress:
        manifests = inputs.load(paths, reading, progress)
    reporting.warn_about(manifests)
    found = manifests.distinct()
    function = _import_function(using) if using else None
    if round_trip or version is None:
        trips = run_round_trips(found, version, kube=kube_version, function=function, services=resolver)
        _report_round_trips(asyncio.run(trips))
    results = asyncio.run(convert_all(found, version, kube=kube_version, function=function, services=resolver))
    if not results:
        click.echo("crdkit: no objects found to convert", err=True)
    separator = ""
    for result in results:
        if result.object is not None:
            click.echo(separator + yaml.encode(result.object).decode(), nl=False)
            separator = "---\n"
        for problem in result.problems:
            reporting.warn(problem)
    sys.exit(1 if any(result.problems for result in results) else 0)


def _report_round_trips(trips: list[RoundTrip]) -> NoReturn:
    for trip in trips:
        click.echo(f"{trip.subject} {trip.source} -> {trip.target} -> {trip.source}:{'' if trip.problems else ' ok'}")
        for line in (*trip.problems, *(f"{path}: not tested, no valid value found" for path in trip.untested)):
            click.echo(f"  {line}")
    sys.exit(1 if any(trip.problems for trip in trips) else 0)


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
