"""``crdkit validate``: validate CRDs and custom resources in files."""

from __future__ import annotations

from typing import Final

import click

from crdkit.cli import options
from crdkit.meta.version import KubeVersion

FIELD_VALIDATIONS: Final = {"strict": "Strict", "warn": "Warn", "ignore": "Ignore"}


@click.command(short_help="Check objects and crds in files.")
@options.inputs
@click.option(
    "--against", multiple=True, metavar="PATH", help="Existing objects. Matching inputs are validated as updates. Repeatable."
)
@click.option(
    "--field-validation",
    type=click.Choice(tuple(FIELD_VALIDATIONS)),
    default="strict",
    show_default=True,
    help="How to handle unknown and duplicate fields.",
)
@click.option("--strict-kinds", is_flag=True, help="Report objects without a CRD as errors instead of skipping them.")
@options.kube_version
@options.output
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
    from crdkit.cli import reporting  # noqa: PLC0415 (--help loads no schemas)
    from crdkit.offline.dry_run.write import FieldValidation  # noqa: PLC0415
    from crdkit.offline.validate import validator  # noqa: PLC0415

    if not (paths or filenames):
        reporting.fail("no files given")
    settings = validator.Settings(kube_version, FieldValidation(FIELD_VALIDATIONS[field_validation]), strict_kinds)
    with reporting.progress() as progress:
        inputs = reporting.read([*paths, *filenames], progress)
        existing = reporting.read(against, progress) if against else []
        progress.begin("Checking", len(inputs))
        report = validator.validate(inputs, settings, against=existing, advance=progress.advance)
    reporting.finish(report, output, failed=report.has_errors)
