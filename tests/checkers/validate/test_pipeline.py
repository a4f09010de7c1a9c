"""Wherever a manifest or a template is, it is either checked or reported as not checked."""

import json
import tempfile
from contextlib import chdir
from pathlib import Path

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.report.findings import Report, Severity
from crdkit.checkers.validate import pipeline
from crdkit.checkers.validate.settings import Settings
from tests.support.checkers.crontabs import crontab, make_crd
from tests.support.checkers.repository import commit, config_map, deployment, obj, stream, write
from tests.support.programs import needs_helm, needs_kustomize

pytestmark = pytest.mark.slow

PLANTED = json.dumps(deployment(-1))
POLICY = {"rules": [{"validate": {"pattern": {"spec": {"containers": [{"(name)": "*", "image": "a"}]}}}}]}
NEIGHBORS = [
    json.dumps(config_map("a", script="echo ${HOME} {{ .Values.a }}")),
    json.dumps(make_crd()),
    json.dumps(crontab()),
    json.dumps(obj("ClusterPolicy", "a", "kyverno.io/v1", spec=POLICY)),
    json.dumps(obj("Test", "a", "chainsaw.kyverno.io/v1alpha1", spec={"steps": []})),
    json.dumps(obj("Test", "b", "cli.kyverno.io/v1alpha1", resources=[])),
    json.dumps(obj("TestSuite", "a", "kuttl.dev/v1beta1")),
    json.dumps(obj("Pod", "($name)", status={"(ready > 1)": True})),
    json.dumps(config_map("b") | {"$patch": "delete"}),
    json.dumps(config_map("c") | {"metadata": {"annotations": {"config.kubernetes.io/local-config": "true"}}}),
    json.dumps(obj("Secret", "a", sops={}, data={"a": "ENC[AES256_GCM,a]"})),
    '#@ load("@ytt:data", "data")\n---\napiVersion: v1\nkind: Service\nspec: #@ data.values.spec',
    "releases:\n- chart: a/b",
    "kind: [",
    "replicas: 2",
    "- a list",
]
READ = ["a.yaml", "b.yml", "apps/web/a.yaml", "examples/a.yaml", "patches/a.yaml", "tests/01-a.yaml"]
NOT_READ = [
    ".a.yaml",
    ".hidden/deep/a.yaml",
    "a.yaml.j2",
    ".k8s/a.YAML.j2",
    "testdata/a.yaml",
    "k/patch.yaml",
    "k/unlisted.yaml",
]
POD = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\n"
TURNED_OFF = "{{ if .Values.enabled }}\n" + POD.replace("Pod", "ConfigMap") + "{{ end }}"
PARTIAL = '{{/* Two\nlines */}}\n{{ define "pod" }}\n' + POD + "{{ end }}"


def validate(*, fail_on_unchecked: bool = False, exclude: tuple[str, ...] = ()) -> Report:
    options = pipeline.Options(
        paths=["."], reading=ReadOptions(exclude=exclude), settings=Settings(), fail_on_unchecked=fail_on_unchecked
    )
    return pipeline.validate_paths(options)


def unchecked_files() -> list[str]:
    return [finding.file for finding in validate(fail_on_unchecked=True).findings]


def chart(directory: str, metadata: dict[str, object] | None = None, **templates: str) -> dict[str, object]:
    """Return the files of a chart with some templates."""
    content = {"apiVersion": "v2", "name": "c", "version": "1.0.0"} | (metadata or {})
    files = {f"{directory}/templates/{name}.yaml": text for name, text in templates.items()}
    return {f"{directory}/Chart.yaml": content, **files}


def template(name: str) -> str:
    return f"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {name}-{{{{ .Chart.Name }}}}\n"


def layouts(places: list[str]) -> st.SearchStrategy[list[tuple[str, str]]]:
    """Return a strategy that puts the planted error and some neighbors into files, in any order."""
    neighbors = st.lists(st.tuples(st.sampled_from(places), st.sampled_from(NEIGHBORS)), max_size=6)
    planted = st.tuples(st.sampled_from(places), st.just(PLANTED))
    return st.tuples(planted, neighbors).flatmap(lambda parts: st.permutations([parts[0], *parts[1]]))


def create(layout: list[tuple[str, str]]) -> str:
    """Write the files of a layout, and return the one with the planted error."""
    contents: dict[str, object] = {}
    for file, text in layout:
        contents[file] = f"{contents.get(file, '')}---\n{text}\n"
    write(contents)
    return next(file for file, text in layout if text == PLANTED)


@settings(max_examples=100, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(layouts(READ))
def test_a_planted_error_is_reported_however_files_are_moved_joined_and_split(layout: list[tuple[str, str]]) -> None:
    with tempfile.TemporaryDirectory() as directory, chdir(directory):
        file = create(layout)
        findings = validate().findings
    assert (file, Severity.ERROR, "spec.replicas") in [(found.file, found.severity, found.field) for found in findings]


@settings(max_examples=60, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(layouts(NOT_READ))
def test_a_file_with_an_object_that_is_not_checked_fails_on_request(layout: list[tuple[str, str]]) -> None:
    with tempfile.TemporaryDirectory() as directory, chdir(directory):
        write({"k/kustomization.yaml": {"kind": "Component"}})
        file = create(layout)
        findings = validate(fail_on_unchecked=True).findings
    assert any(file.startswith(finding.file) and finding.severity is Severity.ERROR for finding in findings)


@pytest.mark.parametrize(
    "files",
    [
        {".github/workflows/ci.yaml": "on: push", "values.yaml": "replicas: 2", "logo.png": "\0"},
        {".github/workflows/ci.yaml": {"steps": [{"run": f"kubectl apply -f - <<END\n{POD}END"}]}},
        {".github/kind.yaml": {"apiVersion": "kind.x-k8s.io/v1alpha4", "kind": "Cluster"}},
        {".vscode/tasks.json": '// A comment\n{"group": {"kind": "build"}'},
        dict.fromkeys(["README.md", "README.md.gotmpl", "a.txt", "a.sh", ".build/manifest"], POD),
        {"nginx.j2": "listen {{ port }};", "colors.libsonnet": "{ kind: 'warm' }"},
        {"c/Chart.yaml": "name: c\ntype: library", "c/templates/NOTES.txt": f"Apply this\n\n{POD}"},
        {"catalog.yaml": [obj("Kustomization", "a", "kustomize.config.k8s.io/v1beta1")]},
        {"c/Chart.yaml": "name: c\ntype: library", "c/templates/_a.tpl": '{{ define "apiVersion" }}v1{{ end }}'},
        {"c/Chart.yaml": "name: c\ntype: library", "c/templates/_a.tpl": '{{ define "a" }}\nkind: Issuer\n{{ end }}'},
        {"values.yaml.j2": "{% if a %}\nserver:\n  kind: DaemonSet\n  metadata: {}\n{% endif %}"},
        {"patch.yaml": [{"op": "add", "path": "/a", "value": config_map("b")}], "b.yaml": [{"kind": "User"}]},
        {".gitignore": ".venv", ".venv/a.py": 'body = {"apiVersion": "v1", "kind": "Pod"}'},
    ],
)
def test_files_that_are_neither_manifests_nor_templates_do_not_fail(files: dict[str, object]) -> None:
    write(files | {"a.yaml": config_map("a")})
    commit()
    assert validate(fail_on_unchecked=True).findings == []
    write({"b.yaml.j2": POD})
    assert unchecked_files() == ["b.yaml.j2"]


@pytest.mark.parametrize("file", [".a.yaml", ".build/deep/a.yaml", ".build/a.yaml.j2"])
def test_a_hidden_file_that_git_ignores_fails_until_it_is_excluded(file: str) -> None:
    entry = Path(file).parts[0]
    write({".gitignore": entry, file: stream(config_map("b")), "a.yaml": config_map("a")})
    commit()
    assert [finding.file for finding in validate(fail_on_unchecked=True).findings] == [entry]
    assert validate(fail_on_unchecked=True, exclude=(entry,)).findings == []
    assert validate(fail_on_unchecked=True, exclude=(file,)).findings == []


@pytest.mark.parametrize(("file", "is_unchecked"), [(".all.yaml", True), ("all.yaml.j2", True), ("all.txt", False)])
def test_a_file_that_is_too_large_to_read_counts_by_its_name(
    file: str, is_unchecked: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(documents, "MAX_BYTES", 1000)
    write({file: "a" * 1001, "a.yaml": config_map("a")})
    assert unchecked_files() == ([file] if is_unchecked else [])


@pytest.mark.parametrize(
    ("file", "content"),
    [
        ("ansible/templates/_pod.yaml.j2", "{% if a %}\n" + POD + "{% endif %}"),
        ("pod.j2", "{% if a %}\n" + POD + "{% endif %}"),
        ("templates/pod.tpl", POD),
        ("main.jsonnet", "local k = import 'k.libsonnet';\nk.core.v1.pod.new('a')"),
        ("pod.libsonnet", "{\n  new(name):: {\n    apiVersion: 'v1',\n    kind: 'Pod',\n  },\n}"),
        ("pod.cue", 'package a\n\npod: {\n\tapiVersion: "v1"\n\tkind: "Pod"\n}'),
        ("pod.YML.in", "@HEADER@\n" + POD),
        ("pod.json.tftpl", '{"apiVersion": "v1", "kind": "Pod", "metadata": ${metadata}}'),
        ("pod.yaml.go.tmpl", "{{ if .a }}\n" + POD + "{{ end }}"),
        ("c/templates/pod.tpl", PARTIAL),
        ("c/templates/_pod.yaml", f"# user-defined\n{POD}"),
        ("c/templates/_helpers.tpl", PARTIAL),
        ("c/templates/pod.tpl", '{{ include "header" . }}\nkind: Pod\nmetadata: {name: a}'),
        ("c/templates/pod", "{{ if .a }}\n" + POD + "{{ end }}"),
        ("list.yaml", [config_map("b")]),
        ("list.json", json.dumps([config_map("b")])),
        (".list.yaml", [config_map("b")]),
    ],
)
def test_a_template_or_a_list_of_objects_fails_on_request(file: str, content: object) -> None:
    write({file: content, "c/Chart.yaml": "name: c\ntype: library", "a.yaml": config_map("a")})
    assert validate().findings == []
    assert unchecked_files() == [file]


@needs_helm
@pytest.mark.parametrize("pattern", ["pod.*", "[o-q]od.yaml"])
def test_a_template_that_helm_ignores_fails_on_request(pattern: str) -> None:
    write(chart("c", pod=template("a")))
    assert unchecked_files() == []
    write({"c/.helmignore": pattern})
    assert unchecked_files() == ["c/templates/pod.yaml"]


def test_a_helmignore_outside_the_checkout_is_not_read() -> None:
    write({"patterns": "pod.*", "repository/a.yaml": config_map("a")})
    with chdir("repository"):
        write(chart("c", {"type": "library"}, pod=POD))
        commit()
        Path("c/.helmignore").symlink_to("../../patterns")
        assert str(validate().files["c/templates/pod.yaml"]) == "probably not deployed: library chart"


@needs_helm
def test_a_template_that_no_values_turn_on_fails_on_request() -> None:
    optional = "{{ if .Values.enabled }}\n" + template("b") + "{{ end }}"
    write(chart("c", a=template("a"), optional=optional, guard="{{ if false }}{{ end }}"))
    assert validate().findings == []
    assert unchecked_files() == ["c/templates/optional.yaml"]
    assert validate(fail_on_unchecked=True, exclude=("optional.yaml",)).findings == []
    write({"c/ci/enabled-values.yaml": {"enabled": True}})
    assert unchecked_files() == []


@needs_helm
@pytest.mark.parametrize("alias", ["db", "other"])
@pytest.mark.parametrize("directory", ["c/charts/db", "c/charts/renamed", "beside"])
def test_the_templates_of_a_subchart_count_as_checked_only_if_they_render(directory: str, alias: str) -> None:
    dependency = {"name": "db", "alias": alias, "version": "1.0.0", "repository": "file://../beside"}
    write(chart("c", {"dependencies": [dependency]}, unused="{{ if false }}\n" + template("a") + "{{ end }}"))
    write(chart(directory, {"name": "db"}, unused=template("b"), off="{{ if false }}\n" + template("c") + "{{ end }}"))
    assert sorted(unchecked_files()) == sorted(["c/templates/unused.yaml", f"{directory}/templates/off.yaml"])


@needs_helm
@pytest.mark.parametrize(
    ("file", "content", "reason"),
    [
        ("templates/b.tpl", TURNED_OFF, "the chart needs values: not known to render"),
        ("templates/b", TURNED_OFF, "the chart needs values: not known to render"),
        ("templates/_b.tpl", PARTIAL, "probably not deployed: a partial"),
        ("templates/_b.yaml", f"# user-defined\n{POD}", "probably not deployed: a partial"),
        ("templates/.b.yaml", POD, "probably not deployed: hidden"),
        ("files/templates/b.yaml", TURNED_OFF, "probably not deployed: not a template of its chart"),
        ("templates/_b.tpl", '{{ define "b" }}b{{ end }}', "no objects: not YAML or JSON"),
    ],
)
def test_the_reason_for_a_file_of_a_chart_depends_on_its_place(file: str, content: str, reason: str) -> None:
    write(chart("c", a=template("a")) | {f"c/{file}": content})
    assert str(validate().files[f"c/{file}"]).startswith(reason)


@needs_helm
@needs_kustomize
def test_a_template_that_a_kustomization_leaves_off_fails_on_request() -> None:
    write(chart("k/charts/c", a=template("a"), off=TURNED_OFF))
    write({"k/kustomization.yaml": {"helmCharts": [{"name": "c", "releaseName": "a"}]}})
    assert unchecked_files() == ["k/charts/c/templates/off.yaml"]
    write({"k/charts/c/ci/enabled-values.yaml": {"enabled": True}})
    assert unchecked_files() == []


@needs_helm
@needs_kustomize
def test_an_example_in_a_chart_that_kustomize_renders_is_checked() -> None:
    write(chart("k/charts/c", a=template("a")) | {"k/charts/c/examples/a.yaml": PLANTED})
    write({"k/kustomization.yaml": {"helmCharts": [{"name": "c", "releaseName": "a"}]}})
    findings = validate().findings
    assert ("k/charts/c/examples/a.yaml", "spec.replicas") in [(finding.file, finding.field) for finding in findings]


@needs_helm
def test_no_template_counts_as_checked_if_subcharts_have_the_same_name() -> None:
    write(chart("c", {"dependencies": [{"name": "db", "version": "2.0.0", "alias": "new"}]}))
    write(chart("c/charts/a", {"name": "db"}, a="{{ if false }}\n" + template("a") + "{{ end }}"))
    write(chart("c/charts/b", {"name": "db", "version": "2.0.0"}, a=template("b")))
    assert "c/charts/a/templates/a.yaml" in unchecked_files()


@needs_helm
def test_a_source_comment_in_a_crd_is_not_taken_for_one_from_helm() -> None:
    write(chart("c", off="{{ if false }}\n" + template("a") + "{{ end }}"))
    write({"c/crds/crd.yaml": f"---\n# Source: other/templates/off.yaml\n{json.dumps(make_crd())}\n"})
    assert unchecked_files() == ["c/templates/off.yaml"]


@pytest.mark.parametrize(
    ("link", "target", "is_unchecked"),
    [
        (".pod.yaml", "../outside/pod.yaml", True),
        (".tool.yaml", "../outside/tool.yaml", True),
        ("tool.yaml.j2", "../outside/tool.yaml", True),
        (".apps", "../outside", True),
        (".build/apps", "../../outside", True),
        (".python", "../outside/pod.yaml", False),
        (".pod.yaml", "../repository/other/pod.yaml", True),
        (".apps", "../repository/other", True),
        (".same.yaml", "a.yaml", False),
        (".tool.yaml", "../repository/other/tool.yaml", False),
    ],
)
def test_a_skipped_link_fails_if_it_may_lead_to_an_unchecked_object(link: str, target: str, is_unchecked: bool) -> None:
    write({"outside/pod.yaml": POD, "outside/tool.yaml": "linters: []", "repository/a.yaml": config_map("a")})
    with chdir("repository"):
        write({"other/pod.yaml": POD, "other/tool.yaml": "linters: []"})
        commit()
        Path(link).parent.mkdir(exist_ok=True)
        Path(link).symlink_to(target)
        findings = validate(fail_on_unchecked=True, exclude=("/other",)).findings
    assert [finding.file for finding in findings] == ([Path(link).parts[0]] if is_unchecked else [])
