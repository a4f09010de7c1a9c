"""The tools behind the CRDs view and the playground."""

import json

import pytest
from click.testing import CliRunner

from crdkit.cli.main import main
from crdkit.console.worker import respond
from tests.support.console.ui_process import DEMO

CRD = (DEMO / "crd.yaml").read_text()
OBJECT = """\
apiVersion: demo.example.com/v1
kind: Database
metadata: {name: db}
spec:
  engine: mysql
  storageGiB: 10
"""
DEFAULTS = {"crd": CRD, "kubeVersion": "1.36", "object": OBJECT, "oldObject": "", "subresource": "", "strict": False}


def run(tool: str, expected_code: int = 200, **parameters) -> dict:
    code, body = respond(json.dumps({"tool": tool, **DEFAULTS, **parameters}).encode())
    assert code == expected_code, body
    return json.loads(body)


def write(**parameters) -> dict:
    return run("validate", **parameters)["write"]


def cli_json(*arguments: str, source: str):
    return json.loads(CliRunner().invoke(main, [*arguments, "-o", "json", "-"], input=source).stdout)


def summarize(result: dict) -> list[tuple]:
    return [(each["line"], each["severity"], each["field"], each["message"]) for each in result["findings"]]


def test_analysis_matches_the_command_line() -> None:
    analysis = run("analyze")
    assert summarize(analysis) == summarize(cli_json("lint", "--style", source=CRD)) != []
    assert [each["cost"] for each in analysis["costs"]] == [each["cost"] for each in cli_json("cost", source=CRD)]


@pytest.mark.slow
@pytest.mark.parametrize("version", ["1.33", "1.36"])
@pytest.mark.parametrize("mistake", ["tier: production", "replicas: many", "typo: 1"])
def test_errors_match_the_command_line(mistake, version) -> None:
    source = f"{OBJECT}  {mistake}\n"
    expected = cli_json("validate", "--crds", str(DEMO / "crd.yaml"), "--kube-version", version, source=source)
    assert summarize(write(object=source, strict=True, kubeVersion=version)) == summarize(expected) != []


def test_defaulted_and_pruned_fields() -> None:
    result = write(
        object=OBJECT
        + "  tier: null\n  users: [{name: a, role: owner, networks: null}, {name: b, x: {z: 1}}]\nstatus: {}"
    )
    assert result["accepted"]
    assert {each["field"] for each in result["defaulted"]} == {
        "spec.backup",
        "spec.replicas",
        "spec.tier",
        "spec.users[1].role",
    }
    assert [tuple(each.values()) for each in result["pruned"]] == [
        ("spec.users[0].networks", 8, "not nullable"),
        ("spec.users[1].x", 8, "not in the schema"),
        ("status", 9, "ignored by this write"),
    ]


def test_status_is_validated_only_through_its_subresource() -> None:
    update = {"object": OBJECT + "  replicas: 9\nstatus: {phase: Odd}", "oldObject": OBJECT + "status: {phase: Ready}"}
    main_resource, status = (summarize(write(**update, subresource=name)) for name in ("", "status"))
    assert [each[:3] for each in main_resource] == [(7, "error", "spec.replicas"), (8, "warning", "status")]
    assert [each[:3] for each in status[:2]] == [(4, "warning", "spec"), (8, "error", "status.phase")]
    assert not write(subresource="status")["accepted"]
    assert "no subresource" in str(write(**update, subresource="status", crd=CRD.replace("status: {}", "")))


def test_old_object_in_a_version_that_is_not_served_has_its_unknown_fields_reported() -> None:
    crd = CRD.replace("served: true\n      storage: false", "served: false\n      storage: false")
    result = write(crd=crd, oldObject=OBJECT.replace("/v1", "/v1alpha1") + "  typo: 1")
    assert summarize(result) == [(7, "warning", "spec.typo", 'unknown field "spec.typo"')]


def test_object_of_another_kind_is_neither_defaulted_nor_updated() -> None:
    other = OBJECT.replace("Database", "Other")
    for result in (write(object=other), write(oldObject=other)):
        assert (result["accepted"], result["defaulted"]) == (False, [])


@pytest.mark.parametrize(("strict", "severity"), [(True, "error"), (False, "warning")])
def test_unknown_field_in_the_crd_follows_the_field_validation(strict, severity) -> None:
    result = run("validate", crd=CRD.replace("maximum: 7", "most: 7"), strict=strict)
    assert [each["severity"] for each in result["analysis"]["findings"] if "rule" not in each] == [severity]
    assert (result["write"] is None) == strict


@pytest.mark.parametrize("line", ["y: 1", "'y': 1", "010: 1", "replicas: 9223372036854775808"])
def test_findings_for_yaml_surprises_are_on_their_line(line) -> None:
    assert {each["line"] for each in write(object=f"{OBJECT}  {line}")["findings"]} == {7}


def test_crd_over_budget_gets_advice() -> None:
    result = run("validate", crd=CRD.replace("maxItems: 200", ""))
    assert result["write"] is None
    assert "to fit, set maxItems of spec.users" in str(result["analysis"]["costs"])


def test_conversion_webhook_is_not_called() -> None:
    webhook = "{conversionReviewVersions: [v1], clientConfig: {url: 'https://127.0.0.1:1'}}"
    result = write(
        crd=f"{CRD}  conversion: {{strategy: Webhook, webhook: {webhook}}}",
        oldObject=OBJECT.replace("/v1", "/v1alpha1"),
    )
    assert "which the playground does not call" in result["findings"][0]["message"]


def test_source_is_never_taken_for_a_path() -> None:
    assert "not an object" in run("sample", 400, crd=str(DEMO / "crd.yaml"))["message"]


@pytest.mark.parametrize("editor", ["crd", "object", "oldObject"])
@pytest.mark.parametrize("source", ["a: [", "text", "{}", "a: 1\n---\nb: 2", pytest.param("[" * 20_000, id="deep")])
def test_malformed_document_is_a_finding_in_its_editor(editor, source) -> None:
    result = run("validate", **{editor: source})
    (finding,) = (result["write"] or result["analysis"])["findings"]
    assert (finding["file"], finding["severity"]) == (editor, "error")


@pytest.mark.parametrize("editor", ["crd", "object", "oldObject"])
@pytest.mark.parametrize(
    "value", ["", "x", "[1]", "{name: 1, generation: x, versions: [{schema: {openAPIV3Schema: {}}}]}"]
)
@pytest.mark.parametrize("field", ["apiVersion", "kind", "metadata", "spec"])
def test_half_typed_document_gets_a_result(editor, field, value) -> None:
    source = f"{CRD if editor == 'crd' else OBJECT}{field}: {value}"
    assert run("validate", **{editor: source}).keys() == {"analysis", "write"}


@pytest.mark.parametrize(
    "parameters", [{"tool": "other"}, {"tool": "compare", "from": "v1", "to": "v9"}, {"tool": "analyze", "crd": 1}]
)
def test_bad_parameters_are_rejected(parameters) -> None:
    assert run(expected_code=400, **parameters)["reason"] == "BadRequest"
