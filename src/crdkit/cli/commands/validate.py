"""``crdkit validate``: validate manifests as the API server would."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import click

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.dry_run.cluster import DEFAULT_DEPLOYER, Deployer, Method
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests import documents, git, loading, sources
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.report.findings import Report, Severity
from crdkit.checkers.validate import coverage, live, validator, versions
from crdkit.checkers.validate.crd_sources.library import CRDLibrary
from crdkit.checkers.validate.runner import Settings
from crdkit.cli import inputs, options, reporting


@record(kw_only=True)
class _Options:
    paths: tuple[str, ...]
    reading: ReadOptions
    crds: tuple[str, ...]
    against: tuple[str, ...]
    ignore_kind: tuple[str, ...]
    method: str
    field_manager: str
    force_conflicts: bool
    field_validation: str | None
    kube_versions: tuple[KubeVersion, ...]


@click.command(
    cls=options.Command,
    epilog=options.examples(
        "validate config/crd config/samples",
        "validate deploy --crds cluster: --kube-version 1.34 --kube-version 1.36",
        "validate deploy --against origin/main --method server-side",
        "validate . --crds 'catalog/{group}/{kind}.yaml'",
    ),
)
@options.inputs
@click.option(
    "--crds",
    multiple=True,
    type=options.SOURCE,
    metavar="SOURCE",
    help="Where to look up CRDs: a PATH, cluster:[CONTEXT] or a catalog. A catalog is a path or URL with the"
    " placeholders {group}, {kind} and {version}, and can hold CRDs or JSON Schemas. Repeatable.",
)
@click.option(
    "--against",
    multiple=True,
    type=options.SOURCE,
    metavar="SOURCE",
    help="Validate each object as an update if it already exists in SOURCE: a PATH, a git revision or"
    " cluster:[CONTEXT]. Repeatable.",
)
@click.option("--ignore-kind", multiple=True, metavar="KIND[.GROUP]", help="Do not check this kind. Repeatable.")
@click.option(
    "--method",
    type=click.Choice([method.value for method in Method]),
    default=DEFAULT_DEPLOYER.method.value,
    show_default=True,
    help="How you apply the manifests: with kubectl create, client-side apply or server-side apply. Objects that Flux"
    " or Argo CD deploys always use that tool's method.",
)
@click.option(
    "--field-manager",
    metavar="NAME",
    default=DEFAULT_DEPLOYER.field_manager,
    show_default=True,
    help="Name of the field manager.",
)
@click.option("--force-conflicts/--no-force-conflicts", help="Let server-side apply take fields from other managers.")
@click.option(
    "--field-validation",
    type=click.Choice([mode.lower() for mode in FieldValidation]),
    help="How to handle unknown fields.  [default: strict, or what Flux or Argo CD does for its objects]",
)
@options.fail_on("error", "warning", default="error", unchecked="if anything is skipped or checked only in part")
@options.kube_versions
@options.gates
@reporting.report_options
@options.verbose
@inputs.read_options
@reporting.input_errors()
def validate(
    *, fail_on: options.FailOn, output: str, verbose: bool, baseline: reporting.BaselineFiles, **values: Any
) -> None:
    """Validate built-in objects, CRDs and custom resources as the API server would.

    Each PATH is a YAML or JSON file, a directory (read recursively), a glob pattern, a URL, REVISION:PATH, or - for
    standard input. Kustomizations, Helm charts, Flux HelmReleases, and Argo CD Applications and ApplicationSets are
    rendered. CRDs and admission policies in the input apply to the other objects, even to those that come before them.

    Exits with 0 if no errors are found, 1 if an object is invalid, and 2 if nothing could be checked.
    """
    with reporting.progress() as progress:
        report, manifests = _run(_Options(**values), progress)
    unchecked = coverage.as_errors(report) if fail_on.unchecked else []
    report.findings += unchecked
    baseline.apply(report)
    report.hints += coverage.exclusion_hint(set(report.findings).difference(unchecked), manifests.inputs)
    hint = "the input contains no objects"
    if report.skipped:
        hint = "everything was skipped; pass missing CRDs with --crds PATH, --crds URL or --crds cluster:"
    severity = Severity(fail_on.severity)
    failed = report.fails_at(severity)
    is_brief = severity is Severity.ERROR and not verbose
    reporting.finish(report, output, failed=failed, verbose=verbose, is_brief=is_brief, hint=hint)


def _run(given: _Options, progress: reporting.ProgressBar) -> tuple[Report, loading.Manifests]:
    clusters = [source for source in given.against if source.startswith(sources.CLUSTER)]
    others = [source for source in given.against if source not in clusters]
    earlier = [path for source in others for path in git.with_paths(source, given.paths, is_base=True)]
    revisions = tuple(f"{path.partition(':')[0]}:" for path in earlier if git.is_revision_path(path))
    library = CRDLibrary([*given.crds, *clusters], given.reading)
    settings = Settings(
        validation=FieldValidation[given.field_validation.upper()] if given.field_validation else None,
        deployer=Deployer(Method(given.method), given.field_manager, given.force_conflicts),
        ignore_kinds=given.ignore_kind,
        jobs=given.reading.jobs,
        keep_objects=False,
    )
    reports: dict[KubeVersion, Report] = {}
    manifests = loading.Manifests()
    old = loading.Manifests()
    for kube in sorted(set(given.kube_versions)):
        can_read_again = documents.STDIN not in (*given.paths, *earlier)
        if not reports or (can_read_again and (manifests.depends_on_version or old.depends_on_version)):
            reading = replace(given.reading, kube=kube, follow_releases=True, is_update=bool(given.against))
            manifests = inputs.load(given.paths, reading, progress, library.apis)
            old = loading.load(earlier, replace(reading, is_update=False, is_base=True), progress, library.apis)
            old.inputs += [item for source in clusters for item in live.read_existing(source, manifests.inputs)]
        reports[kube] = validator.validate(
            manifests.inputs, replace(settings, kube=kube), against=old.inputs, library=library, progress=progress
        )
        reports[kube].findings += coverage.base_warnings(old, manifests)
        manifests.add_to(reports[kube])
        coverage.add_unrendered(reports[kube], manifests.unrendered, allow_remote=given.reading.allow_remote)
        coverage.excuse(reports[kube], revisions)
    return versions.combine(reports), manifests
