"""``crdkit validate``: validate manifests as the API server would."""

from __future__ import annotations

from typing import Any

import click

from crdkit.cli import config, options, reporting
from crdkit.meta.records import record
from crdkit.meta.version import KubeVersion
from crdkit.offline.dry_run.write import FieldValidation
from crdkit.offline.manifests.documents import NoInput
from crdkit.offline.report.findings import Report, Severity, Subject
from crdkit.offline.validate import validator, versions
from crdkit.offline.validate.library import CRDLibrary


@record(kw_only=True)
class _Options:
    paths: tuple[str, ...]
    crds: tuple[str, ...]
    against: tuple[str, ...]
    exclude: tuple[str, ...]
    skip_kind: tuple[str, ...]
    strict_kinds: bool
    server_side: bool
    render: bool
    field_validation: str
    kube_versions: tuple[KubeVersion, ...]


@click.command(
    epilog=options.examples(
        "validate config/crd config/samples",
        "validate deploy --crds cluster: --kube-version 1.34 --kube-version 1.36",
        "validate crd.yaml new.yaml --against old.yaml",
    )
)
@options.inputs
@click.option(
    "--crds",
    multiple=True,
    type=options.SOURCE,
    metavar="SOURCE",
    help="Where to look up CRDs: a file, a directory, a URL, or cluster:[CONTEXT]. Repeatable.",
)
@click.option(
    "--against",
    multiple=True,
    type=options.SOURCE,
    metavar="PATH",
    help="Existing objects. Matching inputs are validated as updates. Repeatable.",
)
@options.exclude
@click.option("--skip-kind", multiple=True, metavar="KIND[.GROUP]", help="Do not check this kind. Repeatable.")
@click.option(
    "--strict-kinds/--no-strict-kinds", help="Report objects without a CRD as errors instead of skipping them."
)
@click.option("--server-side/--no-server-side", help="Validate as kubectl apply --server-side would.")
@click.option("--render/--no-render", default=True, show_default=True, help="Render kustomizations and Helm charts.")
@click.option(
    "--field-validation",
    type=click.Choice([mode.lower() for mode in FieldValidation]),
    default="strict",
    show_default=True,
    help="How to handle unknown fields.",
)
@click.option(
    "--fail-on",
    type=click.Choice(["error", "warning"]),
    default="error",
    show_default=True,
    help="The lowest severity that fails the run.",
)
@options.kube_versions
@options.output("json", "junit", "github", "sarif")
@config.option
@reporting.input_errors()
def validate(*, fail_on: str, output: str, **values: Any) -> None:
    """Validate built-in objects, CRDs and custom resources as the API server would.

    Each PATH is a YAML or JSON file, a directory (read recursively), a glob pattern, a URL, or - for standard input.
    CRDs and admission policies in the input apply to the other objects, even to those that come before them.

    Exits with 0 if no errors are found, 1 if an object is invalid, and 2 if nothing could be checked.
    """
    with reporting.progress() as progress:
        report = _run(_Options(**values), progress)
    hint = "the input contains no objects"
    if report.skipped:
        hint = "everything was skipped; pass missing CRDs with --crds PATH, --crds URL or --crds cluster:"
    reporting.finish(report, output, failed=report.fails_at(Severity(fail_on)), hint=hint)


def _run(given: _Options, progress: reporting.Progress) -> Report:
    if not given.paths:
        raise NoInput("no files given")
    oldest = min(given.kube_versions)
    inputs, unused = reporting.read_rendered(given.paths, progress, oldest, given.exclude, render=given.render)
    against, _ = reporting.read_rendered(given.against, progress, oldest, render=given.render)
    library = CRDLibrary.read(given.crds)
    validation = FieldValidation[given.field_validation.upper()]
    reports = {}
    for kube in sorted(set(given.kube_versions)):
        progress.begin(f"Checking on {kube}", len(inputs))
        settings = validator.Settings(kube, validation, given.strict_kinds, given.server_side, given.skip_kind)
        reports[kube] = validator.validate(inputs, settings, against=against, library=library, advance=progress.advance)
    report = versions.combine(reports)
    for file in unused:
        report.skip(Subject(file, 0), "file that no kustomization uses")
    return report
