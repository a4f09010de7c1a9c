"""The predictions for chart upgrades. tests/differential/test_chart_upgrades.py runs the same table with Helm."""

import json

import pytest

from tests.support.checkers.chart_upgrades import DELETED, SKIPPED, UPGRADES, predictions, write_charts
from tests.support.checkers.repository import commit, write
from tests.support.checkers.widgets import integer, manifest, struct, version
from tests.support.cli.diff import run
from tests.support.programs import needs_helm

pytestmark = needs_helm
CRD = manifest()
CHANGED = manifest(version(struct({"a": integer()})))
LOOKUP = 'lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" ""'
REMOTE = {"name": "apis", "version": "1.0.0", "repository": "https://example.com"}
NOT_SERVED = 'not (.Capabilities.APIVersions.Has "example.com/v1/Widget")'


@pytest.fixture(autouse=True)
def directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def annotated(key, value):
    return CRD | {"metadata": CRD["metadata"] | {"annotations": {key: value}}}


HOOK = annotated("helm.sh/hook", "pre-install")


def chart(path, template="", **metadata):
    metadata = {"apiVersion": "v2", "name": path.rpartition("/")[2], "version": "1.0.0"} | metadata
    write({f"{path}/Chart.yaml": metadata, f"{path}/templates/a.yaml": template})


def test_table():
    plurals = write_charts("all", UPGRADES)
    assert predictions("all", plurals) == {title: row.prediction for title, row in UPGRADES.items()}


@pytest.mark.parametrize("title", ["template removed", "crds added", "crds removed"])
def test_chart_without_crds_is_compared(title):
    assert predictions("one", write_charts("one", [title])) == {title: UPGRADES[title].prediction}


def test_two_charts_without_crds_are_an_error():
    chart("a")
    assert run("diff a a").exit_code == 2


@pytest.mark.parametrize("path", [".", "a", "a/templates/a.yaml"])
def test_unchanged_crd_that_becomes_a_hook_is_deleted(path):
    chart("a", CRD)
    commit()
    chart("a", HOOK)
    result = run(f"diff HEAD {path}")
    assert (result.exit_code, f"the CRD became a hook, so {DELETED}" in result.stdout) == (1, True)
    commit()
    assert "no changes" in run(f"diff HEAD {path}").stdout


@pytest.mark.parametrize("jobs", [1, 2])
def test_crd_that_moves_to_another_chart_is_deleted(jobs):
    chart("old/operator", CRD)
    chart("new/operator")
    chart("new/apis", CRD)
    assert DELETED in run(f"diff old new --jobs {jobs}").stdout


def test_charts_with_one_name_are_paired_by_path():
    for side in ("old", "new"):
        chart(f"{side}/stable/operator", CRD)
        chart(f"{side}/staging/operator", HOOK)
    chart("new/added", HOOK)
    assert "no changes" in run("diff old new").stdout


def test_each_set_of_values_is_its_own_release():
    chart("a", "{{ if .Values.crds }}" + json.dumps(CRD) + "{{ end }}")
    chart("b", "{{ if .Values.renamed }}" + json.dumps(CRD) + "{{ end }}")
    write({"1.yaml": {"crds": True}, "2.yaml": {"crds": False}})
    assert "no changes" in run("diff a a --helm-values ?.yaml").stdout
    assert DELETED in run("diff a b --helm-values ?.yaml").stdout


@pytest.mark.parametrize(("old", "effect"), [(CRD, DELETED), (annotated("helm.sh/resource-policy", "keep"), SKIPPED)])
def test_copy_outside_the_chart_does_not_hide_a_removal(old, effect):
    chart("old/a", old)
    chart("new/a")
    write({"new/crd.yaml": CHANGED})
    assert effect in run("diff old new").stdout


@pytest.mark.parametrize(
    ("old", "entry"),
    [
        (CRD, "breaking    unless it has moved to a part that is not rendered, the chart no longer renders the CRD"),
        (annotated("helm.sh/resource-policy", "keep"), "review      CRD removed, or in a part that is not rendered"),
    ],
)
def test_crd_may_be_in_a_missing_dependency(old, entry):
    chart("old/a", old)
    chart("new/a", {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}}, dependencies=[REMOTE])
    write({"new/crd.yaml": CRD})
    assert entry in run("diff old new").stdout


def test_chart_that_needs_its_missing_dependency_is_not_said_to_delete():
    chart("old/a", CRD)
    chart("new/a", '{{ include "apis.name" . }}', dependencies=[REMOTE])
    write({"new/crd.yaml": CRD, "new/a/crds/other.yaml": manifest(plural="gadgets")})
    assert "review      CRD removed, or in a part that is not rendered" in run("diff old new").stdout


def test_missing_dependency_is_named_if_no_crd_is_found():
    chart("a", dependencies=[REMOTE])
    result = run("diff a a")
    assert (result.exit_code, "(use --allow-remote)" in result.stderr) == (2, True)


def test_added_chart_may_be_a_removed_one_under_another_name():
    chart("old/app", CRD)
    chart("new/operator")
    chart("new/apis", CRD)
    assert "review      if the chart app was renamed to operator, the chart no longer" in run("diff old new").stdout
    chart("old/old-operator")
    assert "no changes" in run("diff old new").stdout
    chart("new/app", CRD)
    assert "no changes" in run("diff old new").stdout


def test_renamed_chart_whose_crd_becomes_a_hook_may_delete_it():
    chart("old/app", CRD)
    chart("new/operator", HOOK)
    for side in ("old", "new"):
        chart(f"{side}/other")
    assert "if the chart app was renamed to operator, the CRD became a hook" in run("diff old new").stdout


def test_release_in_a_cluster_may_use_another_chart():
    write({"exported.yaml": annotated("meta.helm.sh/release-name", "shop")})
    chart("a", HOOK)
    chart("b", CRD)
    assert "review      if the release shop uses this chart" in run("diff exported.yaml a").stdout
    assert "no changes" in run("diff exported.yaml b").stdout


def test_crd_is_compared_as_the_upgrade_renders_it():
    chart("a", "{{ if .Release.IsInstall }}" + json.dumps(CRD) + "{{ else }}" + json.dumps(CHANGED) + "{{ end }}")
    assert "0 breaking, 0 review, 1 compatible" in run("diff a a").stdout


def test_upgrade_that_cannot_be_rendered_is_a_warning():
    chart("a", CRD)
    chart("b", '{{ if .Release.IsUpgrade }}{{ fail "no" }}{{ end }}' + json.dumps(manifest(plural="gadgets")))
    result = run("diff a b")
    assert "what an upgrade renders" in result.stderr
    assert DELETED in result.stdout


def crd_if(condition):
    return "{{ if " + condition + " }}" + json.dumps(CRD) + "{{ end }}"


@pytest.mark.parametrize(
    "template",
    [
        '{{ define "a" }}{{ if '
        + LOOKUP
        + " . }}y{{ end }}{{ end }}"
        + crd_if('not (include "a" "widgets.example.com")'),
        '{{ if .Release.IsUpgrade }}{{ fail "no password" }}{{ end }}' + crd_if(".Release.IsInstall"),
        '{{ tpl (.Files.Get "crd.txt") . }}',
        crd_if(f'not ({LOOKUP} "").items'),
        crd_if(NOT_SERVED),
    ],
    ids=["named template", "failure", "file", "list", "capabilities"],
)
def test_crd_that_only_an_install_renders_is_deleted(template):
    chart("a", template)
    write({"a/crd.txt": crd_if(".Release.IsInstall"), "copy.yaml": CRD})
    assert DELETED in run("diff . .").stdout


@pytest.mark.parametrize("old", ["a", "exported.yaml"])
def test_chart_recognizes_the_crd_of_its_release(old):
    write({"exported.yaml": annotated("meta.helm.sh/release-name", "shop")})
    owner = f'({LOOKUP} "widgets.example.com").metadata.annotations'
    has_name = f'(eq .Release.Name (get {owner} "meta.helm.sh/release-name"))'
    has_namespace = f'(eq "other" (get {owner} "meta.helm.sh/release-namespace"))'
    chart("a", crd_if(f"or .Release.IsInstall (and {has_name} {has_namespace})"))
    result = run(f"diff {old} a --helm-option=--namespace=other")
    assert ("no changes" in result.stdout, result.stderr) == (True, "")


def test_crds_are_not_copied_for_each_lookup():
    chart("a", annotated("large", "x" * 100_000))
    write({"a/templates/_b.tpl": '{{ define "b" }}' + ("{{ " + LOOKUP + " . }}") * 100 + "{{ end }}"})
    result = run("diff a a")
    assert ("no changes" in result.stdout, result.stderr) == (True, "")
