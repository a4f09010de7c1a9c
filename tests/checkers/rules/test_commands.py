"""The cost and cel commands."""

import json
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner, Result

from crdkit.cli.main import main

Json = Any


def crdkit(*arguments: str | Path, stdin: str | None = None) -> Result:
    return CliRunner().invoke(main, [str(argument) for argument in arguments], input=stdin, catch_exceptions=False)


def make_crd(**fields: Json) -> Json:
    schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": fields}}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "jobs.example.com"},
        "spec": {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"plural": "jobs", "kind": "Job"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}],
        },
    }


def write(file: Path, value: Json) -> Path:
    file.write_text(json.dumps(value))
    return file


JOB = "{apiVersion: example.com/v1, kind: Job, metadata: {name: a}, spec: {}}"
STEPS = {
    "type": "array",
    "items": {
        "type": "object",
        "properties": {
            "name": {"type": "string", "maxLength": 100, "x-kubernetes-validations": [{"rule": "self.contains('xyz')"}]}
        },
    },
}


@pytest.fixture
def jobs(tmp_path: Path) -> Path:
    return write(tmp_path / "jobs.json", make_crd(steps=STEPS))


class TestCost:
    def test_expensive_rules_exit_with_1_and_a_suggestion(self, jobs: Path) -> None:
        result = crdkit("cost", jobs)
        assert result.exit_code == 1
        assert result.stdout == (
            f"{jobs}: jobs.example.com v1: 1 expression, 43.0% of the schema budget (rejected)\n"
            "  line 1: spec.steps[*].name rule 1: self.contains('xyz')\n"
            "    41 x 1,048,576 evaluations = 42,991,616: 429.9% of the per-rule budget, 43.0% of the schema budget\n"
            "    to fit, set maxItems of spec.steps (unset) to at most 243,902\n"
        )

    def test_cheap_rules_exit_with_0(self, tmp_path: Path) -> None:
        file = write(tmp_path / "jobs.json", make_crd(steps={**STEPS, "maxItems": 10}))
        result = crdkit("cost", file)
        assert (result.exit_code, result.stdout) == (
            0,
            (
                f"{file}: jobs.example.com v1: 1 expression, 0.0% of the schema budget\n"
                "  1 cheap expression not shown (-o json lists all)\n"
            ),
        )
        assert "self.contains('xyz')" in crdkit("cost", file, "-o", "json").stdout

    def test_warns_about_the_runtime_limit(self, tmp_path: Path) -> None:
        rules = [{"rule": "self.all(a, self.all(b, a + b >= 0))"}]
        numbers = {"type": "array", "maxItems": 800, "items": {"type": "integer"}, "x-kubernetes-validations": rules}
        result = crdkit("cost", write(tmp_path / "crd.json", make_crd(numbers=numbers)))
        assert result.exit_code == 0
        assert "runtime limit of 1,000,000" in result.stdout
        assert "set maxItems of spec.numbers (now 800) to at most 377\n" in result.stdout

    def test_rewrites_an_unbounded_message(self, tmp_path: Path) -> None:
        rules = [{"rule": "self < 5", "messageExpression": "'a + ' + string(self + 1) + '% ' + string(self > 9)"}]
        crd = make_crd(limit={"type": "integer", "x-kubernetes-validations": rules})
        output = crdkit("cost", write(tmp_path / "crd.json", crd)).stdout
        assert "unbounded cost (rejected)" in output
        assert 'to fit, write: "a + %d%% %s".format([self + 1, string(self > 9)])\n' in output

    def test_json_output(self, jobs: Path) -> None:
        ((version),) = json.loads(crdkit("cost", jobs, "-o", "json").stdout)
        (expression,) = version["expressions"]
        assert (version["rejected"], expression["cost"], expression["suggestion"]["maxValue"]) == (
            True,
            42_991_616,
            243_902,
        )

    def test_reports_compile_errors(self, tmp_path: Path) -> None:
        file = write(
            tmp_path / "jobs.json", make_crd(name={"type": "string", "x-kubernetes-validations": [{"rule": "self"}]})
        )
        result = crdkit("cost", file)
        assert result.exit_code == 1
        assert "cel expression must evaluate to a bool" in result.stdout

    def test_no_crd_exits_with_2(self, tmp_path: Path) -> None:
        assert crdkit("cost", write(tmp_path / "a.json", {"kind": "Job", "apiVersion": "v1"})).exit_code == 2


class TestCel:
    def test_prints_value_type_and_cost(self) -> None:
        assert crdkit("cel", "[1, 2].map(x, x * 2)").stdout == "value: [2, 4]\ntype:  list(int)\ncost:  29\n"

    def test_prints_bytes_as_an_equal_literal(self) -> None:
        literal = json.loads(crdkit("cel", r"b'a\n\x80\xff'", "-o", "json").stdout)["value"]
        assert literal == r'b"a\n\x80\xff"'

    def test_self_comes_from_a_file(self, tmp_path: Path) -> None:
        file = write(tmp_path / "self.json", {"a": ["x"]})
        assert crdkit("cel", "self.a[0] == 'x'", "--self", file).stdout.startswith("value: true\n")
        assert crdkit("cel", "self.a", "--self", "-", stdin="a: {b: 1.5}").stdout.startswith('value: {"b": 1.5}\n')

    def test_types_come_from_the_crd(self, jobs: Path, tmp_path: Path) -> None:
        job = {"apiVersion": "example.com/v1", "kind": "Job", "spec": {"steps": [{"name": "a"}]}}
        file = write(tmp_path / "job.json", job)
        result = crdkit(
            "cel", "self.steps.all(s, s.name == 'a')", "--self", file, "--schema", jobs, "--field", "spec", "-o", "json"
        )
        assert json.loads(result.stdout) == {"value": "true", "type": "bool", "cost": 9, "estimate": 6_291_453}

    def test_compile_error_exits_with_1(self, jobs: Path) -> None:
        result = crdkit("cel", "self.steps == 1", "--schema", jobs, "--field", "spec")
        assert (result.exit_code, result.stderr) == (
            1,
            (
                "ERROR: <input>:1:12: found no matching overload for '_==_' applied to '(list(@self.steps.@idx), int)'\n"
                " | self.steps == 1\n | ...........^\n"
            ),
        )

    def test_evaluation_error_exits_with_1(self) -> None:
        result = crdkit("cel", "1 / 0 == 1")
        assert (result.exit_code, result.stderr) == (1, "division by zero\n")

    @pytest.mark.parametrize("path", ["spec.nope", "spec.steps..x", "spec.steps.name"])
    def test_invalid_field_path_exits_with_2(self, jobs: Path, path: str) -> None:
        assert crdkit("cel", "true", "--schema", jobs, "--field", path).exit_code == 2

    def test_missing_file_exits_with_2(self, tmp_path: Path) -> None:
        assert crdkit("cel", "self", "--self", tmp_path / "none").exit_code == 2

    @pytest.mark.parametrize(
        ("expression", "field", "value"),
        [
            ("self.spec.options.size == 'M' && self.metadata.name == 'a'", ".", JOB),
            ("self.options.size == 'M'", "spec", JOB),
            ("self == 'M' && oldSelf == 'M'", "spec.options.size", JOB),
            ("self.options.size == 'M'", "spec", "{}"),
            ("!has(self.note)", "spec", '{"note": null}'),
        ],
    )
    def test_sees_nested_fields_and_defaults(self, tmp_path: Path, expression: str, field: str, value: str) -> None:
        options = {"type": "object", "default": {}, "properties": {"size": {"type": "string", "default": "M"}}}
        crd = write(tmp_path / "crd.json", make_crd(options=options, note={"type": "string"}))
        result = crdkit("cel", expression, "--schema", crd, "--field", field, "--self", value, "--old-self", value)
        assert result.stdout.startswith("value: true\n")

    def test_schema_alone_prints_type_and_estimate(self, jobs: Path) -> None:
        result = crdkit("cel", "self.spec.steps.size()", "--schema", jobs)
        assert (result.exit_code, result.stdout) == (0, "type:  int\ncost:  at most 4\n")

    @pytest.mark.parametrize(
        "arguments",
        [
            ("self == 'a' && oldSelf == -1.5", "--self", '"a"', "--old-self", "-1.5"),
            ("!oldSelf.hasValue()", "--optional-old-self"),
            ("oldSelf.value() == 1", "--optional-old-self", "--old-self", "1"),
            ("object.a == 1 && oldObject == null", "--var", 'object={"a":1}', "--var", "oldObject=null"),
        ],
    )
    def test_inline_variables(self, arguments: tuple[str, ...]) -> None:
        assert crdkit("cel", *arguments).stdout.startswith("value: true\n")

    @pytest.mark.parametrize(("name", "option"), [("self", "--self"), ("oldSelf", "--old-self"), ("object", "--var")])
    def test_missing_variable_gets_a_hint(self, name: str, option: str) -> None:
        assert f"hint: set {name} with {option}" in crdkit("cel", f"{name}.spec").stderr

    @pytest.mark.parametrize("option", ["--field=spec", "--var=object", "--self={"])
    def test_invalid_option_exits_with_2(self, option: str) -> None:
        assert crdkit("cel", "true", option).exit_code == 2


@pytest.mark.parametrize("change", [{"metadata": "a"}, {"spec": "a"}, {"spec": {"versions": ["v1"]}}])
def test_malformed_crd_is_reported(change: Json, tmp_path: Path) -> None:
    file = write(tmp_path / "crd.json", make_crd() | change)
    for result, code in ((crdkit("cost", file), 1), (crdkit("cel", "self", "--schema", file), 2)):
        assert result.exit_code == code
        assert "cannot unmarshal string" in result.output


def test_cost_does_not_skip_a_v1beta1_crd(tmp_path: Path) -> None:
    write(tmp_path / "new.json", make_crd())
    write(tmp_path / "old.json", make_crd() | {"apiVersion": "apiextensions.k8s.io/v1beta1", "spec": {"version": "v1"}})
    result = crdkit("cost", tmp_path)
    assert result.exit_code == 1
    assert "crdkit versions upgrade-v1beta1" in result.output


def test_cost_exits_with_2_for_a_malformed_file(jobs: Path, tmp_path: Path) -> None:
    (bad := tmp_path / "bad.yaml").write_text("a: [")
    result = crdkit("cost", jobs, bad)
    assert (result.exit_code, "bad.yaml:1: " in result.stderr) == (2, True)
