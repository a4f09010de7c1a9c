"""Reading scenarios, and performing their steps."""

import re
from pathlib import Path

import pytest

from crdkit.checkers.manifests.options import ReadOptions
from crdkit.explore.scenario import Apply, Delete, ExploreError, Release, Scenario, load, previous_setup
from crdkit.testing import Server
from tests.support.programs import needs_kustomize
from tests.support.testing.kites import CRD, KITE


def read(tmp_path: Path, text: str) -> Scenario:
    (tmp_path / "scenario.yaml").write_text(text)
    return load([str(tmp_path / "scenario.yaml")], ReadOptions())


def test_manifests_are_applied_and_deleted(tmp_path: Path) -> None:
    scenario = read(tmp_path, f"{KITE}---{CRD}")
    start, apply, delete = (step.action for step in scenario.steps)
    assert [document.value["kind"] for document in scenario.setup] == ["CustomResourceDefinition"]
    assert (start, type(apply), type(delete)) == (None, Apply, Delete)
    assert [obj["kind"] for obj in (*apply.objects, *delete.objects)] == ["Kite", "Kite"]


@needs_kustomize
@pytest.mark.parametrize(("has_kustomization", "names"), [(True, ["a"]), (False, ["a", "b"])])
def test_files_that_a_kustomization_omits_are_no_samples(tmp_path: Path, has_kustomization: bool, names: list) -> None:
    (tmp_path / "samples").mkdir()
    (tmp_path / "crd.yaml").write_text(CRD)
    (tmp_path / "samples/a.yaml").write_text(KITE)
    (tmp_path / "samples/b.yaml").write_text(KITE.replace("name: a", "name: b"))
    if has_kustomization:
        (tmp_path / "samples/kustomization.yaml").write_text("resources: [a.yaml]")
    scenario = load([str(tmp_path / "crd.yaml"), str(tmp_path / "samples")], ReadOptions())
    assert [obj["metadata"]["name"] for obj in scenario.steps[1].applied] == names


def test_the_paths_with_custom_resources_but_no_crd_have_the_samples(tmp_path: Path) -> None:
    secret = "---\n{{apiVersion: v1, kind: Secret, metadata: {{name: {}}}}}\n".format
    texts = {"new": f"{CRD}---{KITE}{secret('new')}", "old": CRD + secret("old"), "shared": secret("shared")}
    for name, text in (texts | {"samples": KITE.replace("name: a", "name: b") + secret("sample")}).items():
        (tmp_path / f"{name}.yaml").write_text(text)
    scenario = load([str(tmp_path / f"{name}.yaml") for name in ("new", "shared", "samples")], ReadOptions())
    previous = previous_setup(scenario, [str(tmp_path / "old.yaml")], ReadOptions())
    assert [
        [obj["metadata"]["name"] for obj in each]
        for each in (Release(scenario.setup).manifests, scenario.steps[1].applied, Release(previous).manifests)
    ] == [
        ["kites.example.com", "a", "new", "shared"],
        ["b", "sample"],
        ["shared", "kites.example.com", "old"],
    ]


def test_of_samples_with_one_name_the_first_is_applied_and_the_others_are_named(tmp_path: Path) -> None:
    (tmp_path / "crd.yaml").write_text(CRD)
    for name, text in {"a": KITE, "b": KITE, "c": KITE.replace("name: a", "name: a, labels: {a: b}")}.items():
        (tmp_path / f"{name}.yaml").write_text(text)
    scenario = load([str(tmp_path / f"{name}.yaml") for name in ("crd", "a", "b", "c")], ReadOptions())
    assert ["labels" in obj["metadata"] for obj in scenario.steps[1].applied] == [False]
    (omission,) = scenario.omissions
    assert re.fullmatch(r"\S*c\.yaml:\d, since \S*a\.yaml has a sample with the same name.*", omission)


def test_several_scenarios_are_rejected(tmp_path: Path) -> None:
    path = tmp_path / "scenario.yaml"
    path.write_text("steps: []")
    with pytest.raises(ExploreError, match="Give one scenario at a time"):
        load([str(path)] * 2, ReadOptions())


def test_a_deletion_can_be_awaited(tmp_path: Path, apiserver: Server) -> None:
    (condition,) = read(tmp_path, "steps: [{wait: kite/a, for: delete}]").steps[0].conditions
    apiserver.apply([CRD, KITE])
    assert not condition.is_met(apiserver)
    apiserver.delete("Kite", "a")
    assert condition.is_met(apiserver)


def test_a_field_of_a_list_item_can_be_awaited(tmp_path: Path, apiserver: Server) -> None:
    (condition,) = read(tmp_path, "steps: [{wait: kite/a, for: 'metadata.finalizers[0]=a/b'}]").steps[0].conditions
    apiserver.apply([CRD, KITE])
    assert not condition.is_met(apiserver)
    apiserver.patch("kite", "a", {"metadata": {"finalizers": ["a/b"]}})
    assert condition.is_met(apiserver)


@pytest.mark.parametrize("field", ["metadata.labels[example.com/tier]", "metadata.labels['example.com/tier']"])
def test_a_label_with_a_dot_can_be_awaited(field: str, tmp_path: Path, apiserver: Server) -> None:
    (condition,) = read(tmp_path, f'steps: [{{wait: kite/a, for: "{field}=web"}}]').steps[0].conditions
    apiserver.apply([CRD, KITE])
    assert not condition.is_met(apiserver)
    apiserver.patch("kite", "a", {"metadata": {"labels": {"example.com/tier": "web"}}})
    assert condition.is_met(apiserver)


def test_the_key_and_the_value_of_a_wait_can_have_an_equals_sign(tmp_path: Path) -> None:
    (condition,) = read(tmp_path, """steps: [{wait: kite/a, for: "spec['a=b']=c=d"}]""").steps[0].conditions
    assert (condition.path, condition.value) == (("spec", "a=b"), "c=d")


def test_a_wait_belongs_to_the_step_before_it(tmp_path: Path, apiserver: Server) -> None:
    (tmp_path / "kite.yaml").write_text(KITE)
    steps = "- apply: kite.yaml\n- wait: kite/a\n  for: spec.lines=3\n- patch: kite/a\n  with: {spec: {lines: 3}}\n"
    _, apply, patch = read(tmp_path, f"steps:\n{steps}").steps
    apiserver.apply(CRD)
    apiserver.apply(apply.applied)
    assert not apply.conditions[0].is_met(apiserver)
    apiserver.patch("kite", "a", patch.action.body)
    assert apply.conditions[0].is_met(apiserver)
    assert (apply.line, patch.line) == (2, 5)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("step: []", "unknown key 'step'"),
        ("steps: []", "needs steps"),
        ("steps: x", "steps must be of type list"),
        ("steps: [x]", "steps[0]: expected exactly one of"),
        ("steps: [{apply: missing.yaml}]", "missing.yaml"),
        ("steps: [{wait: a}]", "expected KIND/NAME"),
        ("steps: [{wait: a/b, until: c}]", "wait does not take 'until'"),
        ("steps: [{wait: a/b, for: metadata.labels.example.com/tier=a}]", "steps[0]: invalid field path"),
        ("steps: [{wait: a/b, for: 'status.pods[*].ready=true'}]", "does not select a single value"),
        ("steps: [{wait: a/b, for: status.phase}]", "expected FIELD=VALUE"),
        ("steps: [{patch: a/b}]", "patch needs"),
        ("steps: [{advance: soon}]", "invalid duration"),
        ("{steps: [{advance: 1s}], ignore: [1]}", "each entry of ignore"),
        (CRD, "no custom resource"),
    ],
)
def test_rejects_invalid_input(tmp_path: Path, text: str, message: str) -> None:
    with pytest.raises(ExploreError, match=re.escape(message)):
        read(tmp_path, text)
