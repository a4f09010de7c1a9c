"""``crdkit diff`` goes on past a build that fails, and does not take its CRDs for removed or added."""

import re

import pytest

from crdkit.checkers.report.formats import Output
from crdkit.checkers.sandbox import processes
from tests.support.checkers.charts import chart
from tests.support.checkers.repository import commit, project, stream, write
from tests.support.checkers.widgets import manifest, widget
from tests.support.cli.commands import crdkit
from tests.support.programs import needs_helm, needs_kustomize

__all__ = ["project"]
pytestmark = needs_kustomize
GADGETS = {"gadgets.yaml": manifest(plural="gadgets")}
BUILDS = [
    pytest.param(
        {"k/kustomization.yaml": {"resources": ["crd.yaml"]}, "k/crd.yaml": manifest()},
        {"k/kustomization.yaml": {"resources": ["crd.yaml", "gone.yaml"]}},
        id="kustomize",
    ),
    pytest.param(
        chart(template=stream(manifest())), {"c/templates/broken.yaml": "{{ if }}"}, id="helm", marks=needs_helm
    ),
]


def test_a_failed_build_without_crds_is_named_and_hides_no_change() -> None:
    write(GADGETS | {"widgets.yaml": manifest(), "e2e/kustomization.yaml": {"resources": ["gone.yaml"]}})
    commit()
    result = crdkit("diff", "old:.", "old:.")
    assert (result.exit_code, result.stdout.splitlines()[1:]) == (0, ["2 CRDs compared: no changes; 1 not checked"])
    for output in Output:
        result = crdkit("diff", "old:.", "old:.", "--fail-on", "warning", "-o", output)
        assert (output, result.exit_code, "gone.yaml" in result.stdout) == (output, 0, True)
    assert crdkit("diff", "old:.", "old:.", "--fail-on", "unchecked").exit_code == 1
    write({"widgets.yaml": ""})
    result = crdkit("diff", "old", ".")
    assert (result.exit_code, "breaking    CRD removed\n" in result.stdout) == (1, True)


@pytest.mark.parametrize(("files", "damage"), BUILDS)
def test_the_crd_of_a_failed_new_build_is_not_removed(files: dict[str, object], damage: dict[str, object]) -> None:
    write(GADGETS | files)
    commit()
    write(damage | {"../objects.yaml": stream(widget({}), widget({}) | {"kind": "Gadget"})})
    result = crdkit("diff", "old", ".", "--objects", "../objects.yaml")
    assert result.stdout.splitlines()[1::2] == [
        "  review      CRD removed, or in a part that is not rendered",
        (
            "1 CRD compared: 0 breaking, 1 review, 0 compatible; 0 of 1 objects affected,"
            " 1 of other kinds or versions skipped; 1 not checked"
        ),
    ]
    assert (
        result.exit_code,
        "because a build of . has failed or a submodule is missing: widgets" in result.stderr,
    ) == (2, True)


@pytest.mark.parametrize(("files", "damage"), BUILDS)
def test_the_crd_of_a_failed_old_build_is_not_added(files: dict[str, object], damage: dict[str, object]) -> None:
    write(GADGETS | files | damage)
    commit()
    write(dict.fromkeys(damage, "") | files)
    result = crdkit("diff", "old", ".")
    assert result.stdout.splitlines()[1::2] == [
        "  review      CRD added, or not compared, since a part of the old side is not rendered",
        "1 CRD compared: 0 breaking, 1 review, 0 compatible; 1 not checked",
    ]
    assert (result.exit_code, crdkit("diff", "old", ".", "--fail-on", "unchecked").exit_code) == (0, 1)


@pytest.mark.parametrize("options", [(), ("--fail-on", "unchecked")])
def test_the_line_about_a_failed_build_has_its_path_once(options: tuple[str, ...]) -> None:
    write(GADGETS | {"e2e/kustomization.yaml": {"resources": ["gone.yaml"]}})
    line = crdkit("diff", "gadgets.yaml", ".", *options).stdout.splitlines()[0]
    assert line.split(": ")[:3] == ["e2e/kustomization.yaml", "not checked", "not compared"]


def test_a_baseline_is_advised_only_for_a_failure_that_it_can_accept() -> None:
    write(GADGETS | {"k/kustomization.yaml": {"resources": ["crd.yaml"]}, "k/crd.yaml": manifest()})
    commit()
    write({"k/kustomization.yaml": {"resources": ["crd.yaml", "gone.yaml"]}})
    results = [crdkit("diff", *sources) for sources in (("old", "."), ("old", "k"), ("gadgets.yaml", "."))]
    advice = [(result.exit_code, re.findall(r"\((correct it.*)\)", result.output)) for result in results]
    assert advice == [(2, ["correct it"]), (2, ["correct it"]), (0, ["correct it, or accept this with a baseline"])]


def test_a_missing_renderer_is_not_tolerated(monkeypatch: pytest.MonkeyPatch) -> None:
    write(GADGETS | chart(template=stream(manifest())))
    commit()
    which = processes.which
    monkeypatch.setattr(processes, "which", lambda name: None if name == "helm" else which(name))
    result = crdkit("diff", "old", ".")
    assert (result.exit_code, "must be rendered with helm, which was not found" in result.stderr) == (2, True)
