"""The files and objects of tools that are not run."""

import pytest

from tests.support.checkers.charts import helm_release
from tests.support.checkers.repository import config_map, load, names, obj, outcome, skipped, stream, write

ASSERTION = obj("Deployment", "a", "apps/v1", status={"readyReplicas": 1})
TEMPLATE = "apiVersion: v1\nkind: ConfigMap\n{% if a %}\nmetadata: {{ b }}\n"
CHAINSAW = obj(
    "Test", "a", "chainsaw.kyverno.io/v1alpha1", spec={"steps": [{"try": [{"assert": {"file": "a*.yaml"}}]}]}
)
HELMFILE = "releases:\n- chart: a/b\n  values:\n  - values/{{ .Environment.Name }}.yaml\n  - other/b.yaml\n"


@pytest.mark.parametrize(
    ("tool", "files"),
    [
        ("Chainsaw", {"t/chainsaw-test.yaml": CHAINSAW, "t/assert.yaml": ASSERTION}),
        (
            "KUTTL",
            {"a.yaml": obj("TestSuite", "a", "kuttl.dev/v1beta1", testDirs=["./t/"]), "t/a/00-a.yaml": ASSERTION},
        ),
        (
            "Kyverno",
            {"t/t.yaml": obj("Test", "a", "cli.kyverno.io/v1alpha1", resources=["a.yaml"]), "t/a.yaml": ASSERTION},
        ),
        ("helmfile", {"helmfile.yaml": HELMFILE}),
        ("Ansible", {"roles/a/tasks/main.txt": "", "roles/a/templates/a.yaml": TEMPLATE}),
    ],
)
def test_only_the_declared_input_is_skipped(tool: str, files: dict[str, object]) -> None:
    write(files | {"other/b.yaml": config_map("b")})
    manifests = load()
    assert manifests.used == ["other/b.yaml"]
    assert {skipped(manifests)[name] for name in files if name.endswith(".yaml")} == {f"input of {tool}"}
    assert bool(manifests.unrendered) is (tool == "helmfile")


def test_a_named_file_is_read_all_the_same() -> None:
    write({"t/chainsaw-test.yaml": CHAINSAW, "t/assert.yaml": ASSERTION})
    assert load("t", "t/assert.yaml").used == ["t/assert.yaml"]


def test_a_manifest_that_a_test_only_uses_is_read() -> None:
    write({"t/a.yaml": obj("Test", "a", "cli.kyverno.io/v1alpha1", resources=["../b.yaml"]), "b.yaml": config_map("b")})
    assert load().used == ["b.yaml"]


def test_a_test_cannot_claim_the_directories_above_it() -> None:
    write({"t/a.yaml": obj("TestSuite", "a", "kuttl.dev/v1beta1", testDirs=[".."]), "b.yaml": config_map("b")})
    assert load().used == ["b.yaml"]


def test_objects_that_deploy_others_are_not_counted_as_checked() -> None:
    write({"a.yaml": obj("ApplicationSet", "a", "argoproj.io/v1alpha1", spec={}), "b.yaml": helm_release()})
    assert outcome().splitlines() == ["needs a renderer for Flux or Argo CD: what it deploys"] * 2


def test_a_kuttl_suite_hides_no_numbered_directory() -> None:
    write({"kuttl-test.yaml": obj("TestSuite", "a", "kuttl.dev/v1beta1"), "10-apps/a.yaml": config_map("a")})
    assert load().used == ["10-apps/a.yaml"]


def test_assertions_that_chainsaw_tests_share_are_skipped() -> None:
    steps = {"try": [{"assert": {"file": "../../common/ready.yaml"}}]}
    write({"steps/a.yaml": obj("StepTemplate", "a", "chainsaw.kyverno.io/v1alpha1", spec=steps)})
    write({"tests/common/ready.yaml": ASSERTION, "c.yaml": config_map("c", a="(b):")})
    assert load().used == ["c.yaml"]


@pytest.mark.parametrize(
    "neighbor",
    [
        obj("ClusterPolicy", "b", "kyverno.io/v1", spec={"rules": [{"validate": {"pattern": {"(name)": "*"}}}]}),
        CHAINSAW | {"metadata": {"name": "b"}},
    ],
)
def test_no_document_hides_the_others_in_its_file(neighbor: object) -> None:
    write({"k.yaml": stream(neighbor, config_map("a"))})
    assert names() == ["a", "b"]


def test_only_the_documents_that_ytt_would_change_are_left_out() -> None:
    template = '#@ load("@ytt:data", "data")\n---\napiVersion: v1\nkind: Service\nspec: #@ data.values.spec\n'
    overlay = "#@overlay/match by=overlay.all\n---\napiVersion: v1\nkind: Service\n"
    write({"a.yaml": template + stream(config_map("a")) + overlay})
    assert (names(), outcome()) == (["a"], "probably not deployed: input of ytt")
