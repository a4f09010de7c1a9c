"""The commands with findings have the same severities, values of ``--fail-on``, formats and baselines."""

import json
from pathlib import Path

import click
import pytest
import yaml

from crdkit.apimachinery.meta.version import SUPPORTED
from crdkit.cli.main import main
from tests.support.checkers.charts import chart
from tests.support.checkers.crontabs import make_crd, version
from tests.support.checkers.repository import project, write
from tests.support.cli.commands import crdkit
from tests.support.programs import needs_helm

__all__ = ["project"]


@pytest.mark.parametrize(
    ("name", "default"),
    [
        ("validate", "error"),
        ("lint", "warning"),
        ("diff", "error"),
        ("test", "error"),
        ("versions test", "error"),
        ("explore", "error"),
    ],
)
def test_only_the_default_severity_differs(name: str, default: str) -> None:
    command = main
    for word in name.split():
        command = command.get_command(click.Context(command), word)
    options = {option.name: option for option in command.params}
    assert list(options["fail_on"].type.choices) == ["error", "warning", "note", "unchecked"]
    assert list(options["output"].type.choices) == ["text", "markdown", "json", "junit", "github", "sarif"]
    assert {"baseline", "write_baseline"} <= options.keys()
    assert options["fail_on"].process_value(click.Context(command), ()) == (default, False)


def write_crds() -> None:
    suite = {"crd": "crds", "cases": [{"name": "valid", "object": {"spec": {"schedule": "daily"}}}]}
    write({"crds/crd.yaml": make_crd(), "a.test.yaml": suite})


@pytest.mark.slow
@pytest.mark.parametrize("command", ["validate crds", "lint crds", "diff crds/crd.yaml crds", "test a.test.yaml"])
def test_a_skipped_file_is_unchecked_until_a_baseline_accepts_it(command: str) -> None:
    write_crds()
    strict = [*command.split(), "--fail-on=error", "--fail-on=unchecked"]
    assert crdkit(*strict).exit_code == 0
    write({"crds/.hidden.yaml": make_crd()})
    assert crdkit(*command.split(), "--fail-on=error").exit_code == 0
    result = crdkit(*strict)
    assert result.exit_code == 1
    assert "not checked: probably not deployed" in result.stdout
    Path("known.json").write_text(crdkit(*strict, "-o", "json").stdout)
    assert crdkit(*strict, "--baseline=known.json").exit_code == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    "command", ["validate crds", "lint crds", "diff crds/crd.yaml crds", "test a.test.yaml", "versions test versioned"]
)
def test_an_unknown_release_causes_one_warning_and_is_unchecked(command: str) -> None:
    write_crds()
    write({"versioned/crd.yaml": make_crd(version("v1"), version("v2", storage=False))})
    arguments = [*command.split(), "--fail-on=error", "--kube-version=1.99"]
    newest = SUPPORTED[-1].release
    result = crdkit(*arguments)
    assert result.exit_code == 0
    assert result.output.count(f"warning: crdkit does not know Kubernetes 1.99, and emulates {newest} instead\n") == 1
    result = crdkit(*arguments, "--fail-on=unchecked")
    assert result.exit_code == 1
    assert result.stdout.count(f"not checked: unknown Kubernetes release: 1.99, emulated as {newest}") == 1
    Path("known.json").write_text(crdkit(*arguments, "--fail-on=unchecked", "-o", "json").stdout)
    assert crdkit(*arguments, "--fail-on=unchecked", "--baseline=known.json").exit_code == 0


def test_a_skipped_file_among_the_objects_of_diff_is_unchecked() -> None:
    write_crds()
    crontab = {"apiVersion": "example.com/v1", "kind": "CronTab", "metadata": {"name": "one"}}
    write({"objects/one.yaml": crontab | {"spec": {"schedule": "daily"}}})
    command = ["diff", "crds", "crds", "--objects=objects", "--fail-on=unchecked"]
    assert crdkit(*command).exit_code == 0
    write({"objects/.hidden.yaml": crontab})
    assert crdkit(*command).exit_code == 1


@needs_helm
@pytest.mark.parametrize(("is_enabled", "status"), [(True, 0), (False, 1)])
def test_a_crd_that_a_chart_leaves_out_is_unchecked(is_enabled: bool, status: int) -> None:
    write_crds()
    template = f"{{{{ if .Values.enabled }}}}\n{yaml.safe_dump(make_crd())}{{{{ end }}}}\n"
    write(chart(template=template) | {"c/values.yaml": {"enabled": is_enabled}})
    assert crdkit("lint", "c", "crds", "--fail-on=error").exit_code == 0
    result = crdkit("lint", "c", "crds", "--fail-on=error", "--fail-on=unchecked")
    assert result.exit_code == status, result.output


def test_a_failed_case_in_a_baseline_does_not_count_as_passed() -> None:
    write_crds()
    write({"a.test.yaml": {"crd": "crds", "cases": [{"name": "invalid", "object": {"spec": 1}}]}})
    assert crdkit("test", "a.test.yaml").exit_code == 1
    result = crdkit("test", "a.test.yaml", "--write-baseline=known.json")
    assert result.exit_code == 0
    assert "0 passed, 0 failed, 1 accepted" in result.stderr
    assert [finding["object"] for finding in json.loads(Path("known.json").read_text())["findings"]] == ["invalid"]


@pytest.mark.parametrize(("severity", "status"), [("error", 0), ("note", 1)])
def test_junit_agrees_with_the_exit_status(severity: str, status: int) -> None:
    write_crds()
    result = crdkit("lint", "crds", "--style", f"--fail-on={severity}", "-o", "junit")
    assert result.exit_code == status
    assert f'<testsuites tests="1" failures="{status}">' in result.stdout
