"""``crdkit validate``: validate manifests as the API server would."""

from collections.abc import Callable
from contextlib import ExitStack
from functools import wraps
from typing import Any

import click
from click.core import ParameterSource

from crdkit.checkers.dry_run.cluster import DEFAULT_DEPLOYER, DeployClient, Method
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.find.files import CHART
from crdkit.checkers.manifests.find.sources import CLUSTER
from crdkit.checkers.manifests.parse.documents import NoInput
from crdkit.checkers.report.findings import FailOn, Report, Severity
from crdkit.checkers.validate import pipeline
from crdkit.checkers.validate.live.connection import connect
from crdkit.checkers.validate.settings import Settings
from crdkit.cli import inputs, options, reporting


def _connected(command: Callable[..., Any]) -> Callable[..., Any]:
    """Connect to the clusters of ``--against``. The first one's release is the default for ``--kube-version``."""

    @wraps(command)
    def wrapper(**values: Any) -> Any:
        is_given = click.get_current_context().get_parameter_source("kube_versions") is not ParameterSource.DEFAULT
        with reporting.input_errors(), ExitStack() as stack:
            names = [source for source in values["against"] if source.startswith(CLUSTER)]
            clusters = [stack.enter_context(connect(source)) for source in names]
            if clusters and not is_given:
                values["kube_versions"] = (
                    clusters[0].release(lambda text: reporting.warn(f"crdkit: warning: {text}")),
                )
            return command(clusters=clusters, is_version_given=is_given, **values)

    return wrapper


@click.command(
    cls=options.Command,
    common="--crds --against --kube-version --fail-on --output",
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
    " cluster:[CONTEXT]. A cluster also gives the version, the APIs and the default namespace. Repeatable.",
)
@click.option("--ignore-kind", multiple=True, metavar="KIND[.GROUP]", help="Do not check this kind. Repeatable.")
@click.option(
    "--method",
    type=click.Choice([method.value for method in Method]),
    default=DEFAULT_DEPLOYER.method.value,
    show_default=True,
    help="How you apply the manifests: with kubectl create, client-side apply or server-side apply. By default, a"
    " chart is applied as your Helm does.",
)
@click.option(
    "--field-manager", metavar="NAME", help="Name of the field manager.  [default: helm for a chart, or else kubectl]"
)
@click.option("--force-conflicts/--no-force-conflicts", help="Let server-side apply take fields from other managers.")
@click.option(
    "--field-validation",
    type=click.Choice([mode.lower() for mode in FieldValidation]),
    default=FieldValidation.STRICT.lower(),
    show_default=True,
    help="How to handle unknown fields.",
)
@options.kube_versions
@_connected
@options.gates
@reporting.report_options(fail_on=Severity.ERROR)
@options.verbose
@inputs.read_options
@reporting.input_errors()
def validate(*, fail_on: FailOn, output: str, verbose: bool, baseline: reporting.BaselineFiles, **values: Any) -> None:
    """Validate built-in objects, CRDs and custom resources as the API server would.

    Each PATH is a YAML or JSON file, a directory (read recursively), a glob pattern, a URL, REVISION:PATH, or - for
    standard input. Kustomizations and Helm charts are rendered. CRDs and admission policies in the input apply to the
    other objects, even to those that come before them.

    To check what Flux or Argo CD deploys, pipe the output of a renderer such as flux build to this command.

    Exits with 1 if a finding reaches the --fail-on severity, 2 if nothing could be checked, and otherwise 0.
    """
    if not values["paths"]:
        raise NoInput("no files given")
    field_manager = values.pop("field_manager")
    settings = Settings(
        validation=FieldValidation[values.pop("field_validation").upper()],
        deployer=DeployClient(
            Method(values.pop("method")), field_manager or DEFAULT_DEPLOYER.field_manager, values.pop("force_conflicts")
        ),
        is_field_manager_given=bool(field_manager),
        helm_option=values["reading"].helm_option,
        ignore_kinds=values.pop("ignore_kind"),
        jobs=values["reading"].jobs,
        keep_objects=False,
    )
    given = pipeline.Options(settings=settings, fail_on_unchecked=fail_on.unchecked, **values)
    with reporting.progress() as progress:
        report = pipeline.validate_paths(given, progress)
    _warn_of_unused_options(given, report)
    baseline.apply(report)
    hint = "the input contains no objects"
    if report.skipped:
        hint = "everything was skipped"
        if not given.clusters:
            hint += "; pass missing CRDs with --crds PATH, --crds URL or --crds cluster:"
    is_brief = fail_on.severity is Severity.ERROR and not verbose
    reporting.finish(report, output, fail_on, verbose=verbose, is_brief=is_brief, hint=hint)


def _warn_of_unused_options(given: pipeline.Options, report: Report) -> None:
    inputs.warn_if_nothing_to_render(given.reading)
    deployer = given.settings.deployer
    is_left_to_helm = deployer.method is DEFAULT_DEPLOYER.method and any(file.endswith(CHART) for file in report.files)
    if deployer.force_conflicts and deployer.method is not Method.SERVER_SIDE and not is_left_to_helm:
        options.warn_unused("without --method server-side", "force_conflicts")
