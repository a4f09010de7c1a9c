"""``crdkit test``: expectations, malformed test files, rule coverage and reports."""

import json
import shutil
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from click.testing import CliRunner, Result

from crdkit.cli.main import main
from tests.support.apiserver.registry import kiln_crd
from tests.support.checkers.widgets import integer, manifest, struct, version

ROOT = Path(__file__).parents[3]
EXAMPLE = ROOT / "examples" / "crd-tests"
HEADER = "crd: backups.yaml\nbase: {spec: {database: orders}}\ncases:\n"


@pytest.fixture(autouse=True)
def directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    shutil.copy(EXAMPLE / "backups.yaml", tmp_path)
    monkeypatch.chdir(tmp_path)


def run(content: str, *arguments: str) -> Result:
    Path("a.test.yaml").write_text(content)
    return CliRunner().invoke(main, ["test", *arguments], catch_exceptions=False)


@pytest.mark.parametrize("kube", ["1.33", "1.36"])
def test_the_example_passes_with_full_coverage(kube: str) -> None:
    result = run("", str(EXAMPLE), "--min-coverage", "100", "--kube-version", kube)
    assert (result.exit_code, result.output) == (0, "6 passed, 0 failed, 100% of 2 rules covered\n")


def test_validate_skips_test_files() -> None:
    result = CliRunner().invoke(main, ["validate", str(EXAMPLE)])
    assert result.exit_code == 0
    assert "1 file skipped (no objects: 1)" in result.stderr


def test_uncovered_rules_fail_only_with_min_coverage() -> None:
    content = HEADER + "- {name: defaults, object: {}}"
    assert run(content).exit_code == 0
    assert run(content, "--min-coverage", "1").exit_code == 1


@pytest.mark.parametrize(
    ("case", "message"),
    [
        ("object: {spec: {minCopies: 9}}", "unexpected error: spec: Invalid value"),
        ("object: {spec: {typo: 1}}", 'unknown field "spec.typo"'),
        ("object: {}, expect: {errors: [x]}", "but the object was accepted"),
        ("object: {spec: {minCopies: 9}}, expect: {errors: [exceed, other]}", 'no error contains "other"'),
        (
            "object: {spec: {minCopies: 0, maxCopies: -1}}, expect: {errors: [exceed]}",
            "unexpected error: spec.minCopies",
        ),
        ("object: {}, expect: {warnings: [x]}", 'no warning contains "x"'),
        ("object: {}, expect: {object: {spec: {minCopies: true}}}", "spec.minCopies: expected true, got 1"),
        ("object: {}, expect: {object: {spec: {minCopies: null}}}", "expected no value, got 1"),
        ("object: {metadata: {finalizers: [a/b]}}, expect: {object: {metadata: {finalizers: []}}}", "expected []"),
        ("object: {}, expect: {error: [x]}", "cases[0].expect.error: unknown field"),
        ("object: {}, expect: {errors: [spec: x]}", "quote it"),
        ("object: {}, expect: {errors: [x], object: {}}", "mutually exclusive"),
        ("object: {}, subresource: status", "needs an old object"),
        ("object: {}, old: {spec: {typo: 1}}", "the old object has unknown fields"),
        ("object: {kind: Other}", "must select one of Backup.example.com"),
        ("object: {apiVersion: example.com/v9}", "no matches for kind"),
        ("object: {metadata: 1}, old: {metadata: []}", "error"),
        ("old: {}", "cases[0].object: is required"),
    ],
)
def test_a_case_fails(case: str, message: str) -> None:
    result = run(f"{HEADER}- {{name: first, {case}}}\n- {{name: second, object: {{}}}}")
    assert result.exit_code == 1
    assert result.stdout.startswith("a.test.yaml:4: error: first: ")
    assert message in result.stdout
    assert result.stderr.startswith("1 passed, 1 failed")


@pytest.mark.parametrize(
    ("content", "code", "message"),
    [
        ("", 2, "no test cases found"),
        ("crd: [", 1, "a.test.yaml:"),
        (HEADER + "  []", 1, "cases: must not be empty"),
        (HEADER + "- 1", 1, "cases[0]: must be a mapping"),
        (HEADER + "- {name: a, object: {}, object: {}}", 1, "already set"),
        ("crd: missing.yaml\ncases: [1]", 1, "does not exist"),
        ("crd: a.test.yaml\ncases: [1]", 1, "contains no valid CRD"),
    ],
)
def test_a_malformed_file_is_an_error(content: str, code: int, message: str) -> None:
    result = run(content)
    assert result.exit_code == code
    assert message in result.output


def test_a_directory_without_test_files_is_an_error() -> None:
    Path("empty").mkdir()
    assert run(HEADER + "- {name: a, object: {}}", ".", "empty").exit_code == 2


def test_junit_has_each_case() -> None:
    result = run(HEADER + "- {name: good, object: {}}\n- {name: bad, object: {spec: null}}", "-o", "junit")
    cases = ET.fromstring(result.stdout).find("testsuite")
    assert {case.get("name"): case.find("failure") is None for case in cases} == {"good": True, "bad": False}


@pytest.mark.parametrize("repeats", [1, 600], ids=["interpreted", "past the code generation threshold"])
def test_coverage_is_per_field_and_combined_across_files(repeats: int) -> None:
    number = {"type": "integer", "x-kubernetes-validations": [{"rule": "10 / self > 0"}]}
    fields = {
        "list": {"type": "array", "maxItems": 1000, "items": number},
        "map": {"type": "object", "maxProperties": 9, "additionalProperties": number},
    }
    Path("kilns.json").write_text(json.dumps(kiln_crd(schema={"type": "object", "properties": fields})))
    Path("b").mkdir()
    Path("b/b.test.yaml").write_text("crd: ../kilns.json\ncases: [{name: b, object: {list: [1], map: {a: 1}}}]")
    case = {
        "name": "a",
        "object": {"list": [-1] * repeats, "map": {"a": 0}},
        "expect": {"errors": ["self > 0", "division by zero"]},
    }
    result = run(json.dumps({"crd": "kilns.json", "cases": [case]}))
    assert result.stdout.endswith("map.*: rule never failed in v1: 10 / self > 0\n")
    assert result.stderr == "2 passed, 0 failed, 50% of 2 rules covered\n"


def run_widgets(crds: list[object], *cases: dict[str, object], options: str = "") -> Result:
    Path("crds.json").write_text("\n".join(map(json.dumps, crds)))
    return run(json.dumps({"crd": "crds.json", "cases": [{"name": "a", **it} for it in cases]}), *options.split())


@pytest.mark.parametrize(
    ("case", "passes"),
    [
        ({"object": {}}, False),
        ({"object": {"apiVersion": "example.com/v1"}}, False),
        ({"object": {"kind": "Widget"}}, False),
        ({"object": {"apiVersion": "example.org/v1"}}, True),
        ({"object": {"kind": "Gadget"}, "expect": {"object": {"apiVersion": "example.com/v1"}}}, True),
        ({"object": {"kind": "Gadget"}, "expect": {"object": {"metadata": {"name": "test"}}}}, True),
        (
            {
                "object": {"kind": "Gadget", "metadata": {"name": "b"}},
                "expect": {"object": {"metadata": {"name": "b"}}},
            },
            True,
        ),
        (
            {
                "object": {"kind": "Gadget", "metadata": {"generateName": "b"}},
                "expect": {"object": {"metadata": {"name": None}}},
            },
            True,
        ),
        ({"object": {"kind": "Gadget", "apiVersion": "example.com/v2", "spec": 1}, "old": {"spec": 1}}, True),
        ({"object": {"kind": "Gadget", "apiVersion": "example.com/v2", "spec": 2}, "old": {"spec": 1}}, False),
    ],
)
def test_object_selects_its_crd_and_gets_an_identity(case: dict[str, object], *, passes: bool) -> None:
    other_group = json.loads(json.dumps(manifest()).replace("example.com", "example.org"))
    gadgets = manifest(version(integer("self == oldSelf"), "v2"), version(), plural="gadgets")
    assert run_widgets([manifest(), other_group, gadgets], case).exit_code == (0 if passes else 1)


@pytest.mark.parametrize(("minimum", "code", "severity"), [(33, 0, "warning"), (34, 1, "error")])
def test_coverage_of_served_versions_is_rounded_down(minimum: int, code: int, severity: str) -> None:
    spec = struct({"a": integer("self > 0"), "b": integer("self  > 1"), "c": integer("self > 2")})
    result = run_widgets(
        [manifest(version(spec), version(spec, "v2", served=False))],
        {"object": {"spec": {"a": 1}}},
        {"object": {"spec": {"a": 0, "b": 0}}, "expect": {"errors": ["failed rule"]}},
        options=f"--min-coverage {minimum}",
    )
    assert [line.split(": ", 1)[1] for line in result.stdout.splitlines()] == [
        f"{severity}: CustomResourceDefinition widgets.example.com: spec.b: rule never passed in v1: self > 1",
        f"{severity}: CustomResourceDefinition widgets.example.com: spec.c: rule never passed or failed in v1: self > 2",
    ]
    errors = "2 errors, " if code else ""
    assert (result.exit_code, result.stderr) == (code, f"2 passed, 0 failed, {errors}33% of 3 rules covered\n")


def test_crd_without_rules_is_fully_covered() -> None:
    result = run_widgets([manifest()], {"object": {}}, options="--min-coverage 100")
    assert (result.exit_code, result.output) == (0, "1 passed, 0 failed\n")


def test_invalid_crd_beside_a_valid_one_is_an_error() -> None:
    result = run_widgets([manifest(), manifest(plural="gadgets", scope="Nowhere")], {"object": {}})
    assert (result.exit_code, result.stderr) == (1, "1 passed, 0 failed, 1 error\n")


def test_remote_crd_needs_permission() -> None:
    result = run("crd: http://127.0.0.1:1/a.yaml\ncases: [1]")
    assert (result.exit_code, "use --allow-remote" in result.stdout) == (1, True)


def test_malformed_crd_file_and_nameless_case_are_reported() -> None:
    Path("crds.yaml").write_text(Path("backups.yaml").read_text() + "---\na: [")
    result = run("crd: crds.yaml\ncases: [{object: {}}]")
    assert result.stderr.startswith("0 passed, 1 failed, 1 error, ")
    assert "error: cases[0]: cases[0].name: is required" in result.stdout


def test_null_is_kept_without_a_base() -> None:
    crd = manifest(version(struct({"a": integer(nullable=True)}, required=["a"])))
    assert run_widgets([crd], {"object": {"spec": {"a": None}}}).exit_code == 0
