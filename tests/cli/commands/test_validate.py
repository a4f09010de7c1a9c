"""The inputs of the validate command: CRD sources, kustomizations, charts and the configuration file."""

import json
from pathlib import Path

import pytest

from crdkit.checkers.manifests.parse import documents
from crdkit.testing import Server
from tests.support.checkers.crontabs import crontab, make_crd
from tests.support.checkers.repository import write
from tests.support.cli.commands import TOO_LOW, crdkit
from tests.support.programs import needs_helm, needs_kustomize

BAD = f"bad.yaml:9: error: CronTab default/a: {TOO_LOW}\n"
KUSTOMIZE = {
    "app/base/kustomization.yaml": {"resources": ["a.yaml", "b.yaml"]},
    "app/base/a.yaml": crontab(replicas=0),
    "app/base/b.yaml": crontab("b", replicas=0),
    "app/prod/kustomization.yaml": {
        "resources": ["../base"],
        "patches": [{"path": "more.yaml"}, {"path": "ops.yaml", "target": {"name": "a"}}],
    },
    "app/prod/more.yaml": crontab() | {"spec": {"tags": []}},
    "app/prod/ops.yaml": [{"op": "replace", "path": "/spec/replicas", "value": 2}],
    "app/prod/disabled.yaml": [],
}
CHART = {
    "app/Chart.yaml": {"apiVersion": "v2", "name": "tabs", "version": "1.0.0"},
    "app/values.yaml": {"replicas": 0},
    "app/crds/crd.yaml": make_crd(),
    "app/templates/a.yaml": json.dumps(crontab(replicas=7), indent=1).replace("7", "{{ .Values.replicas }}"),
}


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    write({"crds/crd.yaml": make_crd(), "bad.yaml": crontab(replicas=0)})


def test_checking_nothing_fails() -> None:
    assert crdkit("validate", "-", stdin="").exit_code == 2
    result = crdkit("validate", "bad.yaml")
    assert (result.exit_code, "--crds" in result.stderr) == (2, True)


@pytest.mark.slow
def test_only_used_crds_are_read() -> None:
    write(
        {"crds/invalid.yaml": make_crd(names={"kind": "Other"}, scope="?"), "crds/x.yaml": "[CustomResourceDefinition"}
    )
    assert crdkit("validate", "bad.yaml", "--crds", "crds").stdout == BAD
    for kind, expected in (("Other", "crds/invalid.yaml:9: error"), ("CronTabs", "did you mean CronTab?")):
        assert (
            expected in crdkit("validate", "-", "--crds", "crds", stdin=json.dumps(crontab() | {"kind": kind})).stdout
        )
    assert crdkit("validate", "bad.yaml", "--crds", "bad.yaml").stderr == "crdkit: no CRDs in bad.yaml\n"


@pytest.mark.slow
def test_crds_from_a_url(url: str, monkeypatch: pytest.MonkeyPatch) -> None:
    assert crdkit("validate", "bad.yaml", "--crds", f"{url}/crds/crd.yaml").stdout == BAD
    assert f"cannot read {url}/gone: HTTP 404" in crdkit("validate", f"{url}/gone").stderr
    monkeypatch.setattr(documents, "MAX_BYTES", 9)
    assert "larger than 9 bytes" in crdkit("validate", f"{url}/bad.yaml").stderr


def test_variables_are_substituted_in_a_url(url: str) -> None:
    Path("variable.yaml").write_text("{apiVersion: v1, kind: ConfigMap, metadata: {name: '${NAME}'}}")
    result = crdkit("validate", f"{url}/variable.yaml", "--substitute=NAME=Upper")
    assert 'Invalid value: "Upper"' in result.stdout
    assert "has no effect" not in result.stderr


@pytest.mark.slow
def test_crds_from_a_cluster(monkeypatch: pytest.MonkeyPatch) -> None:
    with Server() as server:
        server.apply(make_crd())
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig))
        assert crdkit("validate", "bad.yaml", "--crds", "cluster:", "--method=server-side").stdout == BAD
        assert "no context named 'x'" in crdkit("validate", "bad.yaml", "--crds", "cluster:x").stderr


def test_findings_name_their_versions_unless_they_apply_to_all() -> None:
    write({"new.yaml": {"apiVersion": "resource.k8s.io/v1", "kind": "DeviceClass", "metadata": {"name": "a"}}})
    result = crdkit("validate", ".", "--kube-version", "v1.33.4", "--kube-version", "1.34")
    assert result.stdout.startswith(BAD)
    assert result.stdout.endswith('in version "resource.k8s.io/v1" (Kubernetes 1.33)\n')


@needs_kustomize
def test_only_top_level_kustomizations_are_rendered() -> None:
    write(KUSTOMIZE)
    result = crdkit("validate", "app", "--crds", "crds")
    assert result.stdout == f"app/base/b.yaml:9: error: CronTab default/b (rendered from app/prod): {TOO_LOW}\n"
    assert (
        result.stderr
        == "2 objects checked, 1 error, 0 warnings\n1 file skipped (no objects: 1); --verbose lists them\n"
    )
    write({"app/base/kustomization.yaml": {"resources": ["../prod"]}})
    assert "cycle detected" in crdkit("validate", "app").stdout


@needs_kustomize
def test_each_cycle_of_kustomizations_is_reported_once() -> None:
    resources = {"base": [], "m": ["../n"], "n": ["../m", "../base"], "x": ["../y"], "y": ["../x"]}
    write({f"app/{name}/kustomization.yaml": {"resources": paths} for name, paths in resources.items()})
    errors = crdkit("validate", "app").stdout.splitlines()
    assert [error.partition(":")[0] for error in errors] == ["app/m/kustomization.yaml", "app/x/kustomization.yaml"]
    assert all("cycle detected" in error for error in errors)


@needs_helm
def test_chart_is_rendered() -> None:
    write(CHART)
    expected = f"app/templates/a.yaml:1: error: CronTab default/a (rendered from app): {TOO_LOW}\n"
    assert crdkit("validate", "app").stdout == expected


@pytest.mark.slow
@pytest.mark.parametrize("files", [KUSTOMIZE, CHART])
def test_missing_tool_gives_one_hint(files: dict[str, object], monkeypatch: pytest.MonkeyPatch) -> None:
    write(files)
    monkeypatch.setenv("PATH", "")
    result = crdkit("validate", "app")
    (line,) = result.stdout.splitlines()
    assert (result.exit_code, "must be rendered with" in line) == (1, True)
    assert crdkit("validate", ".", "--exclude", "app").stdout == BAD
    assert "must be rendered" not in crdkit("validate", "app", "--no-render").stdout


@pytest.mark.slow
def test_options_override_the_configuration_file() -> None:
    write({".crdkit.yaml": "validate: {paths: [bad.yaml], crds: crds, kube-version: 1.34, output: json}"})
    assert json.loads(crdkit("validate").stdout)["checked"] == 1
    assert crdkit("validate", "-o", "text").stdout == BAD


@pytest.mark.slow
@pytest.mark.parametrize(("configured", "given"), [("unchecked", "warning"), ("warning", "unchecked")])
def test_fail_on_keeps_the_other_setting_of_the_configuration_file(configured: str, given: str) -> None:
    config_map = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n"
    kite = "apiVersion: other.io/v1\nkind: Kite\nmetadata: {name: a}\n"
    write({"warning.yaml": f"{config_map}unknown: 1", "unchecked.yaml": f"{config_map}---\n{kite}"})
    write({"config.yaml": f"validate: {{fail-on: {configured}}}"})
    arguments = ("validate", f"{configured}.yaml", "--field-validation=warn", f"--fail-on={given}")
    assert crdkit(*arguments).exit_code == 0
    assert crdkit(*arguments, "--config=config.yaml").exit_code == 1


@pytest.mark.parametrize("key", ["paths", "exec", "upgrade-from-program", "html", "save"])
def test_configuration_file_cannot_make_explore_run_code_or_write_files(key: str) -> None:
    write({"config.yaml": f"explore: {{{key}: a}}"})
    result = crdkit("explore", "crds", "--config", "config.yaml", "--", "true")
    assert (result.exit_code, f"unknown option '{key}'" in result.stderr) == (2, True)


@pytest.mark.parametrize(
    ("content", "message"),
    [
        ("valdate: {}", "unknown key 'valdate'"),
        ("validate: {crd: x}", "unknown option 'crd'"),
        ("validate: {output: [json]}", "output must be a single value"),
        ("validate: {force-conflicts: maybe}", "not a valid boolean"),
        ("[a]", "expected a mapping"),
        ("[", "config.yaml: line 1: yaml: expected the node content"),
    ],
)
def test_bad_configuration_is_rejected(content: str, message: str) -> None:
    write({"config.yaml": content})
    result = crdkit("validate", "crds", "--config", "config.yaml")
    assert (result.exit_code, message in result.stderr) == (2, True)


@pytest.mark.parametrize(
    ("content", "line", "message"),
    [
        ("validate:\n  against: cluster:", 3, "quote a value that ends with ':'"),
        ("validate:\n  against:\n  - a\n  - cluster:", 5, "must be a list of strings (quote a value"),
        ("crds: [cluster:]", 2, "must be a list of strings (quote a value"),
        ("---\njobs: 1", 3, "only one YAML document"),
        ("valdate: {}\n---\n# Nothing.", 2, "unknown key"),
        ("valdate: {}", 2, "unknown key"),
        ("validate: a", 2, "expected a mapping"),
        ("validate:\n  crd: a", 3, "unknown option"),
        ("validate:\n  output:\n  - json", 3, "must be a single value"),
        ("lint:\n  helm-option:\n  - --no-hooks\n  - --post-renderer=a", 5, "takes only"),
        ("jobs: 1\nvalidate:\n  jobs: many", 4, "not a valid integer"),
        ("kube-version: new", 2, "--kube-version"),
        ("feature-gates: A=maybe", 2, "--feature-gates"),
    ],
)
def test_error_about_a_setting_names_its_line(content: str, line: int, message: str) -> None:
    write({"config.yaml": f"render: true\n{content}\n"})
    result = crdkit("validate", "crds", "--config", "config.yaml")
    assert result.exit_code == 2
    assert message in result.stderr.partition(f"config.yaml: line {line}: ")[2], result.stderr


def test_invalid_option_is_not_blamed_on_the_setting_that_it_overrides() -> None:
    write({"config.yaml": "jobs: 1"})
    result = crdkit("validate", "crds", "--config", "config.yaml", "--jobs=many")
    assert (result.exit_code, "config.yaml" in result.stderr) == (2, False)


@pytest.mark.slow
@pytest.mark.parametrize("field", ["apiVersion", "kind", "metadata.name"])
def test_warns_about_an_existing_object_without_an_identity(field):
    write({"crd.yaml": make_crd(), "new.yaml": crontab(), "old.yaml": crontab() | {field.partition(".")[0]: None}})
    result = crdkit("validate", "crd.yaml", "new.yaml", "--against", "old.yaml")
    assert f"existing object ignored: {field} is missing or not a string" in result.output


@pytest.mark.parametrize(("command", "key"), [("explore", "write-scenarios"), ("lint", "list-rules")])
def test_the_configuration_cannot_write_files_or_replace_a_check(command: str, key: str) -> None:
    write({"config.yaml": f"{command}: {{{key}: 'true'}}"})
    result = crdkit(command, "crds", "--config", "config.yaml")
    assert (result.exit_code, f"unknown option '{key}' for {command}" in result.stderr) == (2, True)
