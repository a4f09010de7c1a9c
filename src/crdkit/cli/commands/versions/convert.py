"""``crdkit versions convert``: convert custom resources to another version."""

import sys

import click

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.conversion.function import ConversionFunction
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.checkers import limits
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.versions.convert import convert_all
from crdkit.cli import conversion, inputs, options, reporting


@click.command(
    cls=options.Command,
    common="--to --using --service-resolver",
    epilog=options.examples(
        "versions convert crd.yaml objects.yaml --to v2",
        "versions convert crd.yaml objects.yaml --to v2 --using hooks:convert",
    ),
)
@options.inputs
@click.option("--to", "version", required=True, metavar="VERSION", help="Target version, such as v1 or example.com/v1.")
@conversion.converter_options
@options.kube_version
@inputs.read_options
@reporting.input_errors()
def convert(
    *,
    paths: tuple[str, ...],
    reading: ReadOptions,
    version: str,
    function: ConversionFunction | None,
    services: ServiceResolver,
    kube_version: KubeVersion,
) -> None:
    """Convert custom resources to another version of their CRD and print them as YAML.

    Each PATH is read as by crdkit validate, which renders kustomizations and Helm charts.
    Include the CRDs; they are not printed. A CRD's conversion webhook is called unless --using is given.
    Its Service needs --service-resolver, and its URL needs --allow-remote.

    Exits with 0 on success, 1 if an object could not be converted, loses fields or is invalid afterwards, and 2 if
    the input could not be read.
    """
    with reporting.progress() as progress:
        manifests = inputs.load(paths, reading, progress)
    reporting.warn_about(manifests)
    found = manifests.distinct()
    results = limits.run_interruptibly(
        convert_all(
            found, version, kube=kube_version, function=function, services=services, allow_remote=reading.allow_remote
        )
    )
    if not results:
        reporting.warn("crdkit: no objects found to convert")
    separator = ""
    for result in results:
        if result.object is not None:
            reporting.write(separator + yaml.encode(result.object).decode(), newline=False)
            separator = "---\n"
        for problem in result.problems:
            reporting.warn(problem)
    sys.exit(1 if any(result.problems for result in results) else 0)
