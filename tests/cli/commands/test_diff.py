"""The diff and sample commands."""

import json
import shutil
import subprocess
from pathlib import Path

import pytest

from crdkit.testing import Server
from tests.support.checkers.widgets import SET, array, integer, manifest, string, struct, version, widget
from tests.support.cli.diff import run, write

OLD = manifest(version(struct({"size": integer(), "color": string(), "tags": array(string())})))
NEW = manifest(version(struct({"size": integer(maximum=5), "tags": array(string(), **SET)})))
RENAMED = manifest(version(struct({"size": integer()})), version(struct({"count": integer()}), "v2"))


@pytest.fixture(autouse=True)
def files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write("old.json", OLD)
    write("new.json", NEW)
    write("renamed.json", RENAMED)
    write("object.json", widget({"size": 9}))


def test_json_and_markdown():
    result = run("diff old.json new.json -o json")
    report = json.loads(result.stdout)
    assert (result.exit_code, report["verdict"]) == (1, "breaking")
    assert {change["path"]: change["example"]["spec"] for change in report["changes"]} == {
        "spec.size": {"size": 6},
        "spec.color": {"color": "example"},
        "spec.tags": {"tags": ["example", "example"]},
    }
    assert (
        "- **breaking** `spec.size: maximum 5 added`\n  <details>" in run("diff old.json new.json -o markdown").stdout
    )


@pytest.mark.parametrize(
    ("command", "code", "message"),
    [
        ("diff old.json old.json", 0, "no changes"),
        ("diff new.json old.json", 0, "1 review"),
        ("diff new.json old.json --fail-on warning", 1, "1 review"),
        ("diff two.json old.json", 1, "CRD removed"),
        ("diff old.json two.json", 0, "CRD added"),
        ("diff missing.json new.json", 2, "does not exist"),
        ("diff object.json new.json", 2, "no CRDs found"),
        ("diff old.json invalid.json", 2, "is invalid"),
        ("diff . new.json", 2, "differently"),
        ("diff old.json new.json --objects old.json", 2, "no custom resources"),
        ("generate sample two.json --kind gadget -o json", 0, '"kind": "Gadget"'),
        ("generate sample old.json --crd-version v9", 1, "serves v1, not 'v9'"),
        ("generate sample invalid.json", 1, "is invalid"),
        ("generate sample object.json", 2, "no CRDs found"),
    ],
)
def test_exit_codes(command, code, message):
    write("two.json", OLD, manifest(plural="gadgets"))
    write("invalid.json", manifest(scope="Nowhere"))
    result = run(command)
    assert message in result.output
    assert result.exit_code == code


def affected(command):
    objects = json.loads(run(f"{command} -o json").stdout)["objects"]["affected"]
    return {obj["name"]: (len(obj["errors"]), obj["pruned"], obj["updatable"]) for obj in objects}


def test_existing_objects():
    write("objects.json", widget({"size": 1}, "fine"), widget({"size": 9}, "big"), widget({"color": "red"}, "red"))
    assert affected("diff old.json new.json --objects objects.json") == {
        "big": (1, [], True),
        "red": (0, ["spec.color"], True),
    }


@pytest.mark.parametrize(
    "root",
    [
        struct({"spec": struct({"size": integer("self < 5 || self < oldSelf")})}),
        struct({"spec": struct({"size": integer()}), "other": string()}, required=["other"]),
    ],
)
def test_errors_that_do_not_ratchet(root):
    write("new.json", manifest(version(root=root)))
    assert affected("diff old.json new.json --objects object.json") == {"one": (1, [], False)}


@pytest.mark.slow
def test_cluster(monkeypatch):
    with Server() as server:
        for obj in (OLD, manifest(plural="gadgets"), widget({"size": 9})):
            server.apply(obj)
        monkeypatch.setenv("KUBECONFIG", str(server.kubeconfig))
        assert run("diff cluster: old.json").output == "1 CRD compared: no changes\n"
        assert affected("diff cluster: new.json --objects cluster:") == {"default/one": (1, [], True)}


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("git"), reason="git is not installed")
def test_git_revisions(monkeypatch):
    write("crds/a widget.json", OLD)
    for command in ("init -q", "add crds", "-c user.name=a -c user.email=a@example.com commit -qm old --no-gpg-sign"):
        subprocess.run(["git", *command.split()], check=True)
    write("crds/a widget.json", NEW)
    expected = run("diff old.json new.json").output
    assert run("diff HEAD crds").output == expected
    assert run("diff 'HEAD:crds/a widget.json' crds").output == expected
    assert run("diff HEAD:missing crds").exit_code == 2
    assert "origin/main does not exist as a path or as a git revision" in run("diff origin/main crds").output
    assert "HEAD needs a path, but typo is not one" in run("diff HEAD typo").output
    monkeypatch.chdir("crds")
    assert run("diff HEAD .").output == expected


def test_full_sample_names_the_fields_that_it_omits():
    impossible = {
        "type": "object",
        "required": ["n"],
        "properties": {"n": {"type": "integer", "minimum": 2, "maximum": 1}},
    }
    spec = {"type": "object", "properties": {"size": {"type": "integer"}, "limits": impossible}}
    crd = manifest()
    crd["spec"]["versions"][0] |= {
        "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec, "status": spec}}},
        "subresources": {"status": {}},
    }
    write("crd.json", crd)
    result = run("generate sample crd.json --full -o json")
    assert (result.exit_code, json.loads(result.stdout)["spec"]) == (0, {"size": 1})
    (warning,) = result.stderr.splitlines()
    assert "omitted spec.limits: " in warning
    assert not run("generate sample crd.json").stderr


def labels(old, new):
    write("a.json", manifest(version(old)))
    write("b.json", manifest(version(new)))
    changes = json.loads(run("diff a.json b.json -o json").stdout)["changes"]
    return sorted((it["path"], "undecided" if it["undecided"] else it["verdict"]) for it in changes)


def ruled(schema, rule):
    return schema | {"x-kubernetes-validations": [{"rule": rule}]}


FIXED = "self == oldSelf"
STRINGS = {"s": string(), "z": string()}
DEFAULTED = STRINGS | {"s": string(default="x")}


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        (struct(STRINGS), ruled(struct(DEFAULTED), "has(self.z)"), {"spec": "breaking", "spec.s": "review"}),
        (
            struct(STRINGS),
            ruled(struct(DEFAULTED), "has(self.z) && (!has(self.s) || self.s != 'y')"),
            {"spec": "breaking", "spec.s": "review"},
        ),
        (ruled(struct(STRINGS), "!has(self.s)"), ruled(struct(DEFAULTED), "!has(self.s)"), {"spec.s": "breaking"}),
        (struct({"z": string()}), struct(DEFAULTED), {"spec.s": "review"}),
        (string(format="uuid"), string(format="uuid", maxLength=36), {"spec": "compatible"}),
        (string(format="uuid"), string(format="uuid", maxLength=35), {"spec": "breaking"}),
        (
            ruled(struct(STRINGS), FIXED),
            struct(STRINGS | {"s": ruled(string(), FIXED)}),
            {"spec": "compatible", "spec.s": "compatible"},
        ),
        (struct(STRINGS), struct(STRINGS | {"s": ruled(string(), FIXED)}), {"spec.s": "breaking"}),
        (integer(), ruled(integer(), "self % 1000003 != 77777 + 11111"), {"spec": "undecided"}),
        (
            struct(STRINGS),
            ruled(struct(STRINGS | {"s": string(nullable=True)}), "has(self.z) && (!has(self.s) || true)"),
            {"spec": "breaking", "spec.s": "undecided"},
        ),
    ],
)
def test_blames_only_the_change_that_breaks(old, new, expected):
    assert labels(old, new) == sorted(expected.items())


def test_wider_type_is_not_blamed_for_a_new_bound():
    assert labels(integer(), {"type": "number", "maximum": 5}) == [("spec", "breaking"), ("spec", "compatible")]


@pytest.mark.parametrize(
    ("options", "code", "summary"),
    [
        ("--ignore-field spec", 0, "(3 ignored)"),
        ("--ignore-field spec.s", 1, "3 breaking"),
        ("--ignore-field *.size --ignore-field spec.tags", 1, "1 breaking, 0 review, 0 compatible (2 ignored)"),
        ("--ignore-version v*", 0, "(3 ignored)"),
        ("--ignore-version v2", 1, "3 breaking"),
    ],
)
def test_filters(options, code, summary):
    result = run(f"diff old.json new.json {options}")
    assert (result.exit_code, summary in result.stdout) == (code, True)


def test_findings_have_the_line_of_the_field():
    Path("new.json").write_text(text := json.dumps(NEW, indent=1))
    line = text[: text.index('"size"')].count("\n") + 1
    assert f"::error file=new.json,line={line}," in run("diff old.json new.json -o github").stdout


def test_change_to_several_versions_is_listed_once():
    for name, schema in (("a.json", integer()), ("b.json", integer(maximum=5))):
        write(name, manifest(version(schema), version(schema, "v2")))
    output = run("diff a.json b.json").stdout
    assert (output.count("maximum 5 added"), output.splitlines()[0].endswith(" v1, v2")) == (1, True)


CHECKS = ["validate new.json object.json", "lint renamed.json", "diff old.json new.json --objects object.json"]


@pytest.mark.slow
@pytest.mark.parametrize("command", CHECKS)
def test_checks_share_formats_and_baselines(command):
    marks = {"markdown": "- **", "junit": "<testcase", "github": " file=", "sarif": "ruleId", "json": '"findings"'}
    for output, mark in marks.items():
        result = run(f"{command} -o {output}")
        assert (result.exit_code, mark in result.stdout) == (1, True)
    Path("report.json").write_text(result.stdout)
    for options in ("--baseline report.json", "--write-baseline known.json", "--baseline known.json"):
        assert run(f"{command} {options}").exit_code == 0
    assert run(f"{command} --baseline old.json").exit_code == 2
    Path(".crdkit.yaml").write_text(f"{command.split()[0]}: {{write-baseline: old.json}}")
    assert run(command).exit_code == 2


@pytest.mark.slow
def test_baseline_accepts_only_what_it_lists():
    command = "validate new.json object.json"
    run(f"{command} --write-baseline known.json")
    write("other.json", widget({"size": 9}) | {"metadata": {"name": "other"}})
    write("copy.json", widget({"size": 9}))
    assert run("validate new.json copy.json --baseline known.json").exit_code == 0
    assert run(f"{command} copy.json --baseline known.json").exit_code == 1
    assert run(f"{command} other.json --baseline known.json").exit_code == 1
    assert "0 suppressed by known.json, 1 no longer found" in run("validate new.json --baseline known.json").stderr
    (entry,) = json.loads(Path("known.json").read_text())["findings"]
    write("known.json", {"findings": [entry | {"object": "*"}]})
    assert run(f"{command} other.json --baseline known.json").exit_code == 0


def test_repeated_finding_is_listed_once():
    items = [widget({"size": 9}) | {"metadata": {"name": name}} for name in "abc"]
    write("list.json", {"apiVersion": "v1", "kind": "List", "items": items})
    (line,) = run("validate new.json list.json").stdout.splitlines()
    assert " and 2 more: spec.size" in line
