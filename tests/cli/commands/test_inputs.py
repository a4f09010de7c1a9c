"""The input of the commands: directories, kustomizations, charts and revisions."""

import gc
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.manifests.parse import documents
from crdkit.testing import ManifestError, Server
from tests.support.checkers.crontabs import crontab, make_crd
from tests.support.checkers.repository import HOST_POD, commit, namespace, needs_links, obj, project, stream, write
from tests.support.cli.commands import TOO_LOW, crdkit, validate
from tests.support.programs import needs_helm, needs_kustomize

__all__ = ["project"]

CHART = {"chart/Chart.yaml": {"apiVersion": "v2", "name": "tabs", "version": "1.0.0"}}
CRD_PATCH = {key: make_crd()[key] for key in ("apiVersion", "kind", "metadata")}
WEBHOOK = {"conversionReviewVersions": ["v1"], "clientConfig": {"service": {"namespace": "system", "name": "hook"}}}
KUBEBUILDER = {
    "config/crd/kustomization.yaml": {"resources": ["bases/crd.yaml"], "patches": [{"path": "patches/hook.yaml"}]},
    "config/crd/bases/crd.yaml": make_crd(),
    "config/crd/patches/hook.yaml": CRD_PATCH | {"spec": {"conversion": {"strategy": "Webhook", "webhook": WEBHOOK}}},
    "config/crd/patches/disabled.yaml": CRD_PATCH,
    "config/default/kustomization.yaml": {"resources": ["../crd"], "namePrefix": "tabs-"},
    "config/samples/a.yaml": crontab(),
}


def test_every_file_is_used_or_skipped_with_a_reason() -> None:
    skipped = {
        "renovate.json": ({"extends": []}, "no objects: not a manifest"),
        "values.yaml": ({"kind": "Deployment", "replicas": 1}, "no objects: not a manifest"),
        "kind.yaml": ({"apiVersion": "kind.x-k8s.io/v1alpha4", "kind": "Cluster"}, "no objects: not a manifest"),
        "metrics.yaml": ({"kind": "CustomResourceStateMetrics", "spec": {}}, "no objects: not a manifest"),
        "tsconfig.json": ("{// a comment\n}", "no objects: not a manifest"),
        "empty.yaml": ("# nothing", "no objects: empty"),
        "a.yaml.j2": ("{{ a }}", "no objects: not YAML or JSON"),
        ".hidden.yaml": (crontab(), "probably not deployed: hidden"),
        "old.yaml": (crontab(), "excluded"),
        "custom.yaml": (crontab(), "no CRD for CronTab.example.com"),
    }
    write({name: content for name, (content, _) in skipped.items()} | {"a.yaml": obj("ConfigMap", "a")})
    report = validate(".", "--exclude", "old.yaml")
    assert (report["errors"], report["files"]) == ([], ["a.yaml", "custom.yaml"])
    assert report["reasons"] == {name: reason for name, (_, reason) in skipped.items()}
    assert "renovate.json: skipped: no objects: not a manifest\n" in crdkit("validate", ".", "--verbose").stderr
    assert validate("renovate.json")["errors"] == ["renovate.json"]


@pytest.mark.parametrize(
    "content",
    [
        {"kind": "ConfigMap", "metadata": {"name": "a"}},
        {"apiVersion": "v1", "metadata": {"name": "a"}},
        {"apiVersion": "v1", "kind": "ConfigMap"},
        obj("Deployment", "a", "app/v1"),
        obj("CronTab", "a", "example/v1", spec={}),
        "apiVersion: v1\nkind: [",
        json.dumps(obj("ConfigMap", "a")).replace("{", "{ ", 1).join(("# a\n", "\n---\ndata: {}")),
    ],
)
def test_faulty_manifest_is_not_taken_for_another_file(content: object) -> None:
    write({"a.yaml": content})
    assert "a.yaml" in validate(".")["errors"]


def test_kind_without_full_validation_is_reported() -> None:
    write({"a.yaml": obj("FlowSchema", "a", "flowcontrol.apiserver.k8s.io/v1"), "b.yaml": obj("ServiceAccount", "b")})
    assert validate(".")["reasons"] == {
        "a.yaml": "not supported: only the types and metadata of FlowSchema are validated"
    }


@needs_kustomize
def test_manifests_that_a_kustomization_leaves_out_are_checked() -> None:
    write(
        {
            "kustomization.yaml": {"resources": ["crd.yaml", "shop.yaml", "tab.yaml"]},
            "crd.yaml": make_crd(),
            "shop.yaml": namespace("baseline"),
            "tab.yaml": crontab(replicas=1),
            "samples/dispatch.yaml": crontab("b", replicas=0),
            "samples/pod.yaml": HOST_POD,
            "more.yaml": crontab() | {"spec": {"replicas": 2}},
        }
    )
    report = validate(".")
    assert report["errors"] == ["samples/dispatch.yaml", "samples/pod.yaml"]
    assert report["reasons"] == {"more.yaml": "probably not deployed: no kustomization lists the file"}


@needs_kustomize
@pytest.mark.parametrize(
    "command",
    ["validate config", "lint config", "diff config config/crd", "cost config", "generate sample config", "test"],
)
def test_commands_read_the_kubebuilder_layout(command: str) -> None:
    write(KUBEBUILDER | {"a.test.yaml": {"crd": "config/crd", "cases": [{"name": "a", "object": crontab()}]}})
    result = crdkit(*command.split(), *(["--fail-on", "error"] if "lint" in command else []))
    assert result.exit_code == 0, result.output


@needs_kustomize
@pytest.mark.parametrize("kustomized", [True, False])
@pytest.mark.parametrize(("strict", "lax"), [("a", "b"), ("b", "a")])
def test_each_overlay_is_its_own_cluster(strict: str, lax: str, *, kustomized: bool) -> None:
    for name, level in ((strict, "baseline"), (lax, "privileged")):
        write({f"{name}/shop.yaml": namespace(level), f"{name}/pod.yaml": HOST_POD})
        write({f"{name}/kustomization.yaml": {"resources": ["shop.yaml", "pod.yaml"]}} if kustomized else {})
    assert [finding["file"] for finding in validate(".")["findings"]] == [f"{strict}/pod.yaml"]


@needs_kustomize
def test_overlays_share_crds_but_not_namespaces() -> None:
    write(
        {
            "a/kustomization.yaml": {"resources": ["all.json"]},
            "a/all.json": {"apiVersion": "v1", "kind": "List", "items": [make_crd(), namespace("baseline"), crontab()]},
            "b/kustomization.yaml": {"resources": ["pod.yaml", "tab.yaml"]},
            "b/pod.yaml": HOST_POD,
            "b/tab.yaml": crontab(replicas=0),
        }
    )
    assert validate(".")["errors"] == ["b/tab.yaml"]
    write({"shared.yaml": namespace("baseline")})
    assert sorted(validate(".")["errors"]) == ["b/pod.yaml", "b/tab.yaml"]


@needs_kustomize
def test_kustomize_options() -> None:
    write({"prod/kustomization.yaml": {"resources": ["../shared/a.yaml"]}, "shared/a.yaml": obj("ConfigMap", "A")})
    assert validate("prod")["errors"] == ["prod/kustomization.yaml"]
    write({".crdkit.yaml": "kustomize-option: --load-restrictor=LoadRestrictionsNone"})
    assert validate("prod")["errors"] == ["shared/a.yaml"]
    assert validate("prod", "--no-config")["errors"] == ["prod/kustomization.yaml"]


@needs_kustomize
@pytest.mark.parametrize(
    "reference",
    [
        {"resources": ["../base", "https://127.0.0.1:1/a.yaml"]},
        {"resources": ["../base"], "Components": ["github.com/a/b"]},
        {"resources": ["../base"], "configMapGenerator": [{"name": "a", "files": ["a=http://127.0.0.1:1/a"]}]},
        {"resources": ["../base"], "transformers": ["kind: PatchTransformer\npath: http://127.0.0.1:1/a\n"]},
    ],
)
def test_kustomization_that_needs_the_network_is_not_built(reference: dict[str, Any]) -> None:
    write({"prod/kustomization.yaml": reference, "base/kustomization.yaml": {"resources": ["a.yaml"]}})
    write({"base/a.yaml": obj("ConfigMap", "A")})
    report = validate(".")
    assert report["errors"] == ["base/a.yaml"]
    assert report["reasons"]["prod/kustomization.yaml"].startswith("not downloaded")


@needs_helm
def test_chart_sees_the_apis_of_the_cluster() -> None:
    guarded = '{{ if .Capabilities.APIVersions.Has "NAME" }}\nOBJECT\n{{ end }}'.replace
    write(CHART | {"crd.yaml": make_crd(), "chart/templates/none.yaml": "{{ if false }}a{{ end }}"})
    for name, api, value in (
        ("a", "policy/v1/PodDisruptionBudget", obj("ConfigMap", "A")),
        ("b", "example.com/v1/CronTab", crontab(replicas=0)),
    ):
        write({f"chart/templates/{name}.yaml": guarded("NAME", api).replace("OBJECT", f"# a\n{json.dumps(value)}")})
    report = validate("chart", "--crds", "crd.yaml")
    assert report["errors"] == ["chart/templates/a.yaml", "chart/templates/b.yaml"]
    assert report["reasons"] == {"chart/templates/none.yaml": "no objects: not known to render with these values"}


@needs_helm
def test_chart_is_rendered_with_each_value_file(apiserver: Server) -> None:
    template = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: {{ required `a name` .Values.name }} }"
    write(CHART | {"chart/templates/a.yaml": template, "chart/ci/a.yaml": "name: a", "chart/ci/b.yaml": "name: B"})
    assert "use --helm-values" in validate("chart")["findings"][0]["message"]
    report = validate("chart", "--helm-values", "ci/*.yaml")
    assert [finding["object"] for finding in report["findings"]] == [
        "ConfigMap default/B (rendered from chart with ci/b.yaml)"
    ]
    assert validate("chart", "--helm-option=--set=name=a")["errors"] == []
    assert "matches no file" in crdkit("validate", "chart", "--helm-values", "gone.yaml").stderr
    write({".crdkit.yaml": "helm-values: ci/a.yaml"})
    assert [applied["metadata"]["name"] for applied in apiserver.apply("chart")] == ["a"]
    with pytest.raises(ManifestError, match="a name"):
        apiserver.apply("chart", options={"helm-values": []})


@needs_helm
def test_chart_is_checked_without_its_missing_dependencies() -> None:
    chart = CHART["chart/Chart.yaml"] | {"dependencies": [{"name": "db", "version": "1.0.0"}]}
    write({"chart/Chart.yaml": chart, "chart/templates/a.yaml": obj("ConfigMap", "A")})
    write({"chart/examples/b.yaml": obj("ConfigMap", "B")})
    report = validate("chart")
    assert sorted(report["errors"]) == ["chart/examples/b.yaml", "chart/templates/a.yaml"]
    assert any("the dependency db" in finding["message"] for finding in report["findings"])


@needs_kustomize
@pytest.mark.parametrize("source", ["old", "old:.", "old:prod"])
def test_against_a_revision_compares_each_overlay_with_itself(source: str) -> None:
    write({"base/kustomization.yaml": {"resources": ["a.yaml"]}, "base/a.yaml": obj("Secret", "a")})
    for name in ("prod", "test"):
        write({f"{name}/kustomization.yaml": {"resources": ["../base"], "patches": [{"path": "type.yaml"}]}})
        write({f"{name}/type.yaml": obj("Secret", "a", type=name)})
    commit()
    assert validate(".", "--against", source)["findings"] == []
    write({"prod/type.yaml": obj("Secret", "a", type="test")})
    (finding,) = validate(".", "--against", source)["findings"]
    assert (finding["object"], finding["field"]) == ("Secret default/a (rendered from prod)", "type")


@pytest.mark.slow
def test_revision_is_an_input() -> None:
    write({"deploy/crd.yaml": make_crd(), "deploy/a.yaml": crontab(replicas=0)})
    commit()
    shutil.rmtree("deploy")
    assert crdkit("validate", "old:deploy").stdout == f"old:deploy/a.yaml:9: error: CronTab default/a: {TOO_LOW}\n"


@pytest.mark.slow
@pytest.mark.parametrize("name", ["old", "old:crds"])
@needs_links
def test_argument_that_is_a_path_and_a_revision_is_rejected(name: str) -> None:
    write({"crds/crd.yaml": make_crd()})
    commit()
    Path(name).symlink_to("crds")
    for arguments in (("diff", name, "crds"), ("validate", "crds", "--against", name)):
        result = crdkit(*arguments)
        assert (result.exit_code, "both a path and a git revision" in result.stderr) == (2, True)
    assert crdkit("diff", f"./{name}", "crds").exit_code == 0


@needs_links
@pytest.mark.parametrize(
    ("link", "files"),
    [
        ("deploy/b.yaml", {}),
        (
            "deploy/f",
            {"deploy/Chart.yaml": CHART["chart/Chart.yaml"], "deploy/templates/a.yaml": '{{ .Files.Get "f" }}'},
        ),
        ("deploy/f", {"deploy/kustomization.yaml": {"configMapGenerator": [{"name": "a", "envs": ["f"]}]}}),
        (".crdkit.yaml", {}),
    ],
)
def test_link_that_leaves_the_checkout_is_rejected(link: str, files: dict[str, object], tmp_path: Path) -> None:
    write(files | {"deploy/a.yaml": obj("ConfigMap", "a")})
    Path(link).symlink_to(tmp_path / "token")
    result = crdkit("validate", "deploy")
    assert (result.exit_code > 0, "leads out of the checkout" in result.output) == (True, True)
    assert "s3cret" not in result.output


@needs_links
def test_linked_directory_is_read_only_inside_the_checkout(tmp_path: Path) -> None:
    write({"deploy/a.yaml": obj("ConfigMap", "a"), "shared/b.yaml": obj("ConfigMap", "B")})
    for name, target in (("in", "../shared"), ("loop", "."), ("out", tmp_path)):
        Path("deploy", name).symlink_to(target)
    report = validate("deploy")
    assert report["errors"] == ["deploy/in/b.yaml"]
    assert report["reasons"] == {"deploy/out": "not in the input: link that leads out of the checkout"}


@pytest.mark.slow
@pytest.mark.parametrize(("crd", "message"), [("../token", "leads out"), ("http://127.0.0.1:1/", "--allow-remote")])
def test_test_file_cannot_read_outside_the_checkout(crd: str, message: str) -> None:
    write({"a.test.yaml": {"crd": crd, "cases": [{"name": "a", "object": {}}]}})
    commit()
    result = crdkit("test")
    assert (result.exit_code, message in result.stdout) == (1, True)


def test_test_file_cannot_use_the_kubeconfig() -> None:
    write({"a.test.yaml": {"crd": "cluster:", "cases": [{"name": "a", "object": {}}]}})
    assert "cannot use your kubeconfig" in crdkit("test", "--allow-remote").stdout


@pytest.mark.slow
@pytest.mark.parametrize("crd", ["./cluster:prod", "old:a.test.yaml", "-"])
def test_crd_of_a_test_file_is_only_a_path(crd: str) -> None:
    write({"a.test.yaml": {"crd": crd, "cases": [{"name": "a", "object": {}}]}})
    commit()
    assert f"the path ./{crd.removeprefix('./')} does not exist" in crdkit("test").stdout


@needs_links
@pytest.mark.parametrize("option", ["--baseline", "--write-baseline"])
def test_baseline_cannot_be_a_link_out_of_the_checkout(option: str) -> None:
    write({"a.yaml": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}})
    Path("baseline").symlink_to("../token")
    result = crdkit("validate", "a.yaml", option, "baseline")
    assert (result.exit_code, "leads out" in result.stderr, Path("../token").read_text()) == (2, True, "s3cret")


def test_other_files_are_not_quoted_and_not_read_without_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    result = crdkit("validate", "../token")
    assert (result.exit_code, "s3cret" in result.output) == (1, False)
    monkeypatch.setattr(documents, "MAX_BYTES", 3)
    assert "larger than 3 bytes" in crdkit("validate", "../token").stderr


@pytest.mark.parametrize("output", ["text", "github"])
@pytest.mark.parametrize("api_version", ["x.example/v1", "v1"])
def test_manifest_cannot_forge_a_workflow_command(api_version: str, output: str) -> None:
    write({"a.yaml": obj("A\n::error file=README.md::forged\n", "a\r::error::forged", api_version)})
    lines = crdkit("validate", "a.yaml", "--verbose", "-o", output).output.splitlines()
    assert not [line for line in lines if line.lstrip().startswith("::") and not line.startswith("::error file=a.yaml")]


@pytest.mark.parametrize(
    ("command", "content"),
    [
        ("validate", "helm-option: --post-renderer=./run"),
        ("validate", "validate: {kustomize-option: [--enable-exec]}"),
        ("validate", "helm-option: {--set-file: a=/etc/passwd}"),
        ("versions convert", "convert: {using: 'run:main'}"),
    ],
)
def test_configuration_file_cannot_run_programs(command: str, content: str) -> None:
    write({".crdkit.yaml": content, "a.yaml": make_crd()})
    result = crdkit(*command.split(), "a.yaml")
    assert (result.exit_code, "Error: .crdkit.yaml: " in result.stderr) == (2, True)


@pytest.mark.slow
def test_output_does_not_depend_on_the_number_of_processes() -> None:
    objects = [make_crd(), namespace("baseline"), HOST_POD]
    objects += [crontab(f"a{number % 300}", replicas=number % 7) for number in range(450)]
    objects += [obj("ConfigMap", "aB"[number % 50 == 0] + str(number)) for number in range(250)]
    write({"all.yaml": "".join(f"---\n# a\n{json.dumps(value)}\n" for value in objects)})
    code = "from crdkit.checkers.validate import batches; batches._MIN_BATCH = 200; import crdkit.__main__"
    command = [sys.executable, "-c", code, "validate", "all.yaml", "-o", "junit", "--jobs"]
    one, three = (subprocess.run([*command, jobs], capture_output=True, check=False).stdout for jobs in "13")
    assert one == three
    assert b'tests="703" failures="71"' in one


@needs_kustomize
def test_baseline_does_not_depend_on_paths_or_lines() -> None:
    write({"k/good/kustomization.yaml": {"resources": ["a.yaml"]}, "k/good/a.yaml": obj("ConfigMap", "A")})
    write({"k/bad/kustomization.yaml": {"resources": ["gone.yaml"]}, "k/broken.yaml": "kind: ["})
    write({f"k/{name}.yaml": obj("Secret", "a") for name in "ab"})
    assert len(validate("k")["findings"]) == 4
    validate("k", "--write-baseline", "baseline.json")
    write({"k/a.yaml": stream(obj("Secret", "a"))})
    for path in ("k", "./k/", str(Path("k").absolute())):
        assert validate(path, "--baseline", "baseline.json")["findings"] == []


def test_garbage_collection_is_on_after_reading() -> None:
    write({"a.yaml": obj("ConfigMap", "a")})
    assert (crdkit("validate", "a.yaml").exit_code, gc.isenabled()) == (0, True)
    assert (crdkit("validate", "gone.yaml").exit_code, gc.isenabled()) == (2, True)


@needs_helm
@pytest.mark.skipif(os.name != "posix", reason="needs /dev/fd")
def test_a_pipe_beside_a_chart_is_checked_for_every_version() -> None:
    config_map = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}"
    write({"chart/Chart.yaml": "{apiVersion: v2, name: a, version: 1.0.0}", "chart/templates/a.yaml": config_map})
    reader, writer = os.pipe()
    with os.fdopen(writer, "w", encoding="utf-8") as pipe:
        pipe.write("{apiVersion: v1, kind: Secret, metadata: {name: A}}")
    with os.fdopen(reader, encoding="utf-8"):
        result = crdkit("validate", "chart", f"/dev/fd/{reader}", "--kube-version=1.33", "--kube-version=1.34")
    assert (result.exit_code, 'Invalid value: "A"' in result.stdout) == (1, True), result.output
    assert "(Kubernetes 1.33)" not in result.stdout


@needs_helm
@pytest.mark.skipif(os.name != "posix", reason="needs /dev/fd")
@pytest.mark.parametrize("option", ["--helm-values=", "--helm-values=values.yaml,", "--helm-option=--values="])
def test_helm_values_in_a_pipe_reach_every_rendering(option: str) -> None:
    """Two charts are rendered for two versions and two revisions. Each error needs the value in both revisions."""
    for revision in ("old", "new"):
        secret = obj("Secret", "{{ .Values.name }}-{{ .Capabilities.KubeVersion.Minor }}", type=revision)
        for chart in ("a", "b"):
            write({f"{chart}/Chart.yaml": CHART["chart/Chart.yaml"], f"{chart}/values.yaml": {"name": revision}})
            write({f"{chart}/templates/a.yaml": secret})
        if revision == "old":
            commit()
    reader, writer = os.pipe()
    with os.fdopen(writer, "w", encoding="utf-8") as pipe:
        pipe.write("name: piped")
    with os.fdopen(reader, encoding="utf-8"):
        report = validate(
            ".", f"{option}/dev/fd/{reader}", "--against=old", "--kube-version=1.33", "--kube-version=1.34"
        )
    found = sorted((finding["object"].split()[1], finding["field"]) for finding in report["findings"])
    assert found == [("default/piped-33", "type")] * 2 + [("default/piped-34", "type")] * 2


@needs_helm
@pytest.mark.parametrize("arguments", [["-"], ["--against", "-"]])
def test_a_chart_beside_a_pipe_is_rendered_for_every_version(arguments: list[str]) -> None:
    config_map = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: "
    template = config_map + '{{ ternary "A" "a" (eq .Capabilities.KubeVersion.Minor "34") }}'
    write({"chart/Chart.yaml": "{apiVersion: v2, name: a, version: 1.0.0}", "chart/templates/a.yaml": template})
    versions = ["--kube-version=1.33", "--kube-version=1.34"]
    result = crdkit("validate", "chart", *arguments, *versions, stdin=config_map + "b")
    (error,) = result.stdout.splitlines()
    assert (result.exit_code, 'Invalid value: "A"' in error, "(Kubernetes 1.34)" in error) == (1, True, True), error
