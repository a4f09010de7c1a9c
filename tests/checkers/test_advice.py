"""The advice of test, cost and sample on a first draft of a CRD."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from crdkit.cli.main import main
from tests.support.checkers.widgets import array, manifest, string, struct, version, widget

UNIQUE = {"rule": "self.all(a, self.exists_one(b, a.name == b.name))", "message": "names must differ"}


@pytest.fixture(autouse=True)
def directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def run(command, field, rule):
    schema = struct({"steps": field | {"x-kubernetes-validations": [rule]}})
    Path("crd.json").write_text(json.dumps(manifest(version(schema))))
    return CliRunner().invoke(main, command, catch_exceptions=False)


@pytest.mark.parametrize(
    ("expected", "code"),
    [("names must differ", 1), ("spec.steps", 1), ("no such key", 0), ("evaluating rule: names must differ", 0)],
)
def test_evaluation_error_does_not_satisfy_the_rules_message(expected, code):
    case = {"name": "a", "object": widget({"steps": [{}]}), "expect": {"errors": [expected]}}
    Path("a.test.yaml").write_text(json.dumps({"crd": "crd.json", "cases": [case]}))
    result = run("test", array(struct({"name": string(maxLength=63)}), maxItems=10), UNIQUE)
    assert (result.exit_code, "unexpected evaluation error" in result.output) == (code, bool(code))


def test_cost_names_the_unbounded_string():
    steps = array(struct({"name": string()}, required=["name"]))
    output = run("cost crd.json", steps, UNIQUE).output
    assert (
        "maxLength of spec.steps[*].name (unset) to 63, for example, and maxItems of spec.steps (unset) to at most 558"
        in output
    )
    assert "x-kubernetes-list-type: map and x-kubernetes-list-map-keys: [name]" in output
    assert (
        "to fit, set maxLength of spec.steps[*].name (unset) to at most"
        in run("cost crd.json", steps | {"maxItems": 10}, UNIQUE).output
    )


@pytest.mark.parametrize(
    ("rule", "value"),
    [
        ("isQuantity(self) && quantity(self).isGreaterThan(quantity('1Mi'))", "2Mi"),
        ("duration(self) > duration('48h')", "49h"),
    ],
)
def test_sample_exceeds_a_constant(rule, value):
    assert f"steps: {value}" in run("generate sample crd.json --full", string(maxLength=20), {"rule": rule}).stdout
