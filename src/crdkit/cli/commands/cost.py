"""``crdkit cost``: estimate the cost of the CEL rules in CRDs.

It prints estimates, not findings. ``crdkit validate`` and ``lint`` report a rule that is too expensive.
"""

import sys

import click

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.rules import costs
from crdkit.cli import inputs, options, reporting


@click.command(cls=options.Command, common="--kube-version --output", epilog=options.examples("cost config/crd"))
@options.inputs
@options.kube_version
@options.output("json")
@inputs.read_options
@reporting.input_errors()
def cost(*, paths: tuple[str, ...], reading: ReadOptions, kube_version: KubeVersion, output: str) -> None:
    """Estimate the cost of CEL rules (x-kubernetes-validations) as the API server does, and suggest limits.

    Each PATH is read as by crdkit validate, which renders kustomizations and Helm charts.
    Objects other than CRDs are skipped.

    Exits with 0 if all rules are within budget, 1 if a rule would be rejected, and 2 if the input could not be read
    or contains no CRD.
    """
    with reporting.progress() as progress:
        manifests = inputs.load(paths, reading, progress)
        found = manifests.distinct()
        progress.begin("Estimating", len(found))
        report = costs.estimate_costs(found, kube_version, advance=progress.advance)
    reporting.warn_about(manifests)
    for error in report.parse_errors:
        reporting.warn(f"crdkit: {error}")
    if not report.versions:
        reporting.fail("no CRDs found")
    reporting.write(costs.as_json(report) if output == "json" else costs.as_text(report))
    sys.exit(reporting.EXIT_CANNOT_RUN if report.parse_errors else 1 if report.is_rejected else 0)
