"""``crdkit versions test``: test the conversion between the versions of CRDs."""

from dataclasses import replace
from typing import Any

import click

from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.checkers import limits
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.report.findings import FailOn, Severity
from crdkit.checkers.versions.tester.inputs import Results, Settings
from crdkit.cli import conversion, inputs, options, reporting


@click.command(
    "versions-test",  # This names its section in the configuration file, where "test" is that of crdkit test.
    cls=options.Command,
    common="--using --service-resolver --time-limit --ignore-field",
    epilog=options.examples(
        "versions test crd.yaml --using hooks:convert",
        "versions test config/default config/samples --service-resolver webhook-service.system=localhost:9443",
    ),
)
@options.inputs
@conversion.converter_options
@click.option(
    "--time-limit", type=options.DURATION, default="5m", show_default=True, help="End the test after this time."
)
@click.option(
    "--ignore-field",
    multiple=True,
    type=options.FIELD_PATH,
    metavar="PATTERN",
    help="Ignore findings at or below a field, such as status. Repeatable.",
)
@options.kube_version
@reporting.report_options(fail_on=Severity.ERROR)
@options.verbose
@inputs.read_options
@reporting.input_errors()
def test(
    *,
    paths: tuple[str, ...],
    reading: ReadOptions,
    ignore_field: tuple[FieldPath, ...],
    fail_on: FailOn,
    output: str,
    verbose: bool,
    baseline: reporting.BaselineFiles,
    **values: Any,
) -> None:
    """Test that the conversion between the versions of a CRD fails for no valid object, and loses nothing.

    This command is experimental: it rests on heuristics, and any release can change it. It cannot know whether a loss
    is intended.

    Generates objects in every version, served or not, and sends them to each served or storage version and back.
    Custom resources in the input are tested too. A CRD's conversion webhook is called unless --using is given. Its
    Service needs --service-resolver, and its URL needs --allow-remote.

    Each PATH is read as by crdkit validate, which renders kustomizations and Helm charts.

    Exits with 1 if a finding reaches the --fail-on severity, 2 if nothing could be tested, and otherwise 0.
    """
    results = Results()
    with reporting.progress(in_log=True) as progress:
        manifests = inputs.load(paths, replace(reading, fail_on_unchecked=fail_on.unchecked), progress)
        settings = Settings(allow_remote=reading.allow_remote, **values)
        limits.run_interruptibly(results.test(manifests.distinct(), settings, progress))
    report = results.report(manifests, ignore_field, baseline.accepted)
    hint = "the input has no CRD with two versions that are served or stored"
    reporting.finish(report, output, fail_on, verbose=verbose, hint=hint)
