"""``crdkit validate``: validate CRDs and custom resources in files."""

from __future__ import annotations

import click

from crdkit.cli import options, reporting
from crdkit.meta.version import KubeVersion
from crdkit.offline.dry_run.write import FieldValidation
from crdkit.offline.validate import validator


@click.command(
    epilog=options.examples("validate config/crd config/samples", "validate crd.yaml new.yaml --against old.yaml")
)
@options.inputs
@click.option(
    "--against",
    multiple=True,
    metavar="PATH",
    help="Existing objects. Matching inputs are validated as updates. Repeatable.",
)
@click.option(
    "--field-validation",
    type=click.Choice([mode.lower() for mode in FieldValidation]),
    default="strict",
    show_default=True,
    help="How to handle unknown and duplicate fields.",
)
@click.option("--strict-kinds", is_flag=True, help="Report objects without a CRD as errors instead of skipping them.")
@options.kube_version
@options.output("json", "junit", "github")
def validate(
    *,
    paths: tuple[str, ...],
    filenames: tuple[str, ...],
    against: tuple[str, ...],
    field_validation: str,
    strict_kinds: bool,
    kube_version: KubeVersion,
    output: str,
) -> None:
    """Validate CRDs and custom resources as the API server would.

    Each PATH is a YAML or JSON file, a directory (read recursively), a glob pattern, or - for standard input.
    Include the CRDs, in any order.

    Exits with 0 if no errors are found, 1 if an object is invalid, and 2 if validation could not run.
    """
    settings = validator.Settings(kube_version, FieldValidation[field_validation.upper()], strict_kinds)
    with reporting.progress() as progress:
        inputs = reporting.read([*paths, *filenames], progress)
        existing = reporting.read(against, progress) if against else []
        progress.begin("Checking", len(inputs))
        report = validator.validate(inputs, settings, against=existing, advance=progress.advance)
    reporting.finish(report, output, failed=report.has_errors)
