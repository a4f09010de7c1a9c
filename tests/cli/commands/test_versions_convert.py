"""``crdkit versions convert`` on files that people keep in git."""

import json
import os
import stat
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.support.cli.commands import crdkit
from tests.support.programs import needs_helm, needs_kustomize

OLD = """\
# Licence
---
apiVersion: v1
kind: ConfigMap
metadata:   {name: c}
---
# The ferry
apiVersion: example.com/v1beta1
kind: Ferry
metadata:
    name: a
    creationTimestamp: null
spec:
    # Not more.
    seats: 5  # legal limit
    note:
---
apiVersion: cert-manager.io/v1alpha2
kind: Certificate
metadata: {name: c}
"""
NEW = OLD.replace("v1beta1", "v1").replace("seats", "capacity")
USING = "--using=tests.cli.commands.test_versions_convert:"
RETRY = {"type": "object", "default": {}, "properties": {"count": {"type": "integer", "default": 3}}}


def rename(obj: Any, api_version: str) -> Any:
    if obj["metadata"]["name"] == "broken":
        raise ValueError("no")
    names = {"seats": "capacity", "heated": "warm"}
    return obj | {"apiVersion": api_version, "spec": {names.get(key, key): item for key, item in obj["spec"].items()}}


def needs_defaults(obj: Any, api_version: str) -> Any:
    assert "heated" in obj["spec"]
    return rename(obj, api_version)


def like_go(obj: Any, api_version: str) -> Any:
    return rename(obj | {"spec": {"heated": False} | obj["spec"], "status": {}}, api_version)


def write_crd(old: Any = None, new: Any = None, *, file: str = "crd.yaml") -> None:
    def version(name: str, number: str, flag: str, more: Any) -> Any:
        fields = {number: {"type": "integer"}, flag: {"type": "boolean", "default": True}, "note": {"type": "string"}}
        spec = {"type": "object", "required": [number], "properties": fields | (more or {})}
        status = {"type": "object", "default": {"phase": name}, "properties": {"phase": {"type": "string"}}}
        schema = {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec, "status": status}}}
        return {"name": name, "served": True, "storage": name == "v1", "schema": schema, "subresources": {"status": {}}}

    versions = [version("v1beta1", "seats", "heated", old), version("v1", "capacity", "warm", new)]
    spec = {"group": "example.com", "scope": "Cluster", "names": {"plural": "ferries", "kind": "Ferry"}}
    crd = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition"}
    crd |= {"metadata": {"name": "ferries.example.com"}, "spec": spec | {"versions": versions}}
    Path(file).write_text(yaml.safe_dump(crd))


def ferry(spec: str, name: str = "a") -> str:
    return f"apiVersion: example.com/v1beta1\nkind: Ferry\nmetadata: {{name: {name}}}\nspec: {spec}\n"


def convert(*arguments: str, function: str = "rename", stdin: str | None = None) -> tuple[int, str, str]:
    result = crdkit("versions", "convert", "crd.yaml", "--to=v1", USING + function, *arguments, stdin=stdin)
    return result.exit_code, result.stdout, result.stderr


@pytest.fixture(autouse=True)
def _project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", list(sys.path))
    write_crd()
    Path("app").mkdir()
    Path("app/a.yaml").write_text(OLD)


@pytest.mark.parametrize("function", ["rename", "needs_defaults", "like_go"])
def test_prints_comments_and_other_objects_but_no_default(function: str) -> None:
    assert convert("app/a.yaml", function=function) == (0, NEW, "")
    assert Path("app/a.yaml").read_text() == OLD


def test_standard_input_keeps_its_comments() -> None:
    assert convert("-", stdin=OLD) == (0, NEW.removeprefix("# Licence\n---\n"), "")


def test_a_crd_stays_in_its_file_but_is_not_printed() -> None:
    crd = Path("crd.yaml").read_text()
    Path("crd.yaml").write_text(f"{crd}---\n{OLD}")
    assert convert() == (0, NEW, "")
    assert convert("--in-place")[0] == 0
    assert Path("crd.yaml").read_text() == f"{crd}---\n{NEW}"


def test_in_place_writes_only_the_files_that_change() -> None:
    Path("app/a.yaml").chmod(0o640)
    mode = stat.S_IMODE(Path("app/a.yaml").stat().st_mode)
    assert convert("app", "--in-place") == (0, f"{Path('app/a.yaml')}: converted to v1\n", "")
    written = Path("app/a.yaml").stat()
    assert (Path("app/a.yaml").read_text(), stat.S_IMODE(written.st_mode)) == (NEW, mode)
    assert convert("app", "--in-place") == (0, "", "")
    assert Path("app/a.yaml").stat().st_ino == written.st_ino


def test_json_stays_json_in_place() -> None:
    text = json.dumps(yaml.safe_load(ferry("{seats: 1}")), indent=4)
    Path("b.json").write_text(text)
    assert convert("b.json", "--in-place")[0] == 0
    assert Path("b.json").read_text() == text.replace("v1beta1", "v1").replace("seats", "capacity")


@pytest.mark.parametrize(
    ("old", "new", "before", "after", "note"),
    [
        ({}, {}, "{seats: 1, heated: true}", "{capacity: 1, warm: true}", ""),
        ({}, {"retry": RETRY}, "{seats: 1}", "{capacity: 1}", ""),
        ({"retry": RETRY}, {}, "{seats: 1}", "{capacity: 1}", ""),
        ({"retry": RETRY}, {"retry": RETRY}, "{seats: 1}", "{capacity: 1}", ""),
        ({"retry": RETRY}, {"retry": RETRY}, "{seats: 1, retry: {}}", "{capacity: 1, retry: {}}", ""),
        (*[{"all": {"type": "array", "items": RETRY}}] * 2, "{seats: 1, all: [{}]}", "{capacity: 1, all: [{}]}", ""),
        ({}, {"warm": {"type": "boolean", "default": False}}, "{seats: 1}", "{capacity: 1, warm: true}", "spec.warm"),
    ],
    ids=["written", "only new", "only old", "nested", "empty", "in a list", "changed"],
)
def test_a_default_is_written_only_if_the_new_version_lacks_it(
    old: Any, new: Any, before: str, after: str, note: str
) -> None:
    write_crd(old, new)
    code, out, err = convert("-", stdin=ferry(before))
    assert (code, out.splitlines()[-1]) == (0, f"spec: {after}")
    assert err == (note and f"<stdin>:1: note: {note} is now set, since it has no such default in v1\n")


@pytest.mark.safety
@pytest.mark.parametrize(
    ("document", "message"),
    [
        (ferry("{seats: 1}", "broken"), "ValueError: no"),
        (ferry("{seats: 1, typo: 2}", "b"), "spec.typo is lost: it is not in v1beta1"),
        (ferry("{seats: 1, gone: x}", "b"), "spec.gone is lost: it is not in v1"),
        (ferry("{}", "b"), "invalid in v1: spec.capacity: Required value"),
        (ferry("{seats: 1}", "b") + "# caf\xe9\n", "--in-place needs a plain manifest in UTF-8"),
        (ferry("{seats: 1, any: [c:]}", "b"), "cannot be edited safely"),
    ],
    ids=["exception", "unknown", "lost", "invalid", "Latin-1", "unusual YAML"],
)
def test_a_file_with_a_problem_is_not_converted_in_part(document: str, message: str) -> None:
    anything = {"any": {"x-kubernetes-preserve-unknown-fields": True}}
    write_crd({"gone": {"type": "string"}} | anything, anything)
    content = f"{ferry('{seats: 1}', 'good')}---\n{document}".encode("latin-1")
    Path("app/b.yaml").write_bytes(content)
    code, _, err = convert("app", "--in-place")
    assert (code, message in err) == (1, True), err
    assert (Path("app/a.yaml").read_text(), Path("app/b.yaml").read_bytes()) == (NEW, content)


def test_yaml_that_cannot_be_edited_is_still_printed() -> None:
    write_crd(*[{"any": {"x-kubernetes-preserve-unknown-fields": True}}] * 2)
    code, out, err = convert("-", stdin=ferry("{seats: 1, any: [c:]}"))
    assert (code, yaml.safe_load(out)["spec"]["capacity"], "printed without comments" in err) == (0, 1, True)


def test_malformed_input_changes_no_file() -> None:
    Path("app/b.yaml").write_text("kind: [")
    assert convert("app", "--in-place")[0] == 2
    assert Path("app/a.yaml").read_text() == OLD


def test_a_failed_write_keeps_the_file(monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*_: object) -> None:
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(os, "replace", fail)
    message = f"crdkit: cannot write {Path('app/a.yaml')}: No space left on device\n"
    assert convert("app", "--in-place") == (2, "", message)
    assert {path.name: path.read_text() for path in Path("app").iterdir()} == {"a.yaml": OLD}


def test_a_forgotten_crd_or_a_wrong_version_is_reported() -> None:
    canoe = ferry("{}").replace("Ferry", "Canoe")
    assert convert("-", stdin=canoe) == (1, canoe, "<stdin>:1: no CRD for Canoe.example.com in the input\n")
    crd = Path("crd.yaml").read_text().replace("Ferry", "Canoe").replace("ferries", "canoes").replace(" v1\n", " v3\n")
    Path("canoes.yaml").write_text(crd)
    note = "<stdin>:1: note: canoes.example.com has the versions v1beta1, v3, not 'v1'\n"
    assert convert("canoes.yaml", "-", stdin=canoe) == (0, canoe, f"{note}crdkit: no objects found to convert\n")
    code, _, err = convert("-", "--to=v7", stdin=ferry("{}"))
    assert (code, err) == (1, "<stdin>:1: ferries.example.com has the versions v1beta1, v1, not 'v7'\n")


@needs_kustomize
def test_in_place_converts_the_sources_of_a_kustomization() -> None:
    write_crd(new={"warm": {"type": "boolean", "default": False}})
    Path("app/a.yaml").write_text(ferry("{seats: 1, heated: false}"))
    Path("app/patch.yaml").write_text(ferry("{note: x} # a patch"))
    Path("app/unused.yaml").write_text(ferry("{seats: 2, heated: true}", "b"))
    Path("app/kustomization.yaml").write_text("{resources: [a.yaml], nameSuffix: -z, patches: [{path: patch.yaml}]}")
    rendered = list(yaml.safe_load_all(convert("app")[1]))
    assert {"capacity": 1, "warm": False, "note": "x"} in [obj["spec"] for obj in rendered]
    assert convert("app", "--in-place")[0] == 0
    assert list(yaml.safe_load_all(convert("app")[1])) == rendered
    assert Path("app/patch.yaml").read_text() == ferry("{note: x} # a patch").replace("v1beta1", "v1")
    assert "capacity: 2" in Path("app/unused.yaml").read_text()


@needs_helm
def test_in_place_reports_the_template_of_a_chart() -> None:
    Path("chart/templates").mkdir(parents=True)
    Path("chart/Chart.yaml").write_text("{apiVersion: v2, name: c, version: 1.0.0}")
    template = ferry('{seats: 1, note: "{{ .Release.Name }}"}')
    Path("chart/templates/a.yaml").write_text(template)
    code, _, err = convert("chart", "--in-place")
    assert (code, "chart/templates/a.yaml:1: not converted: --in-place needs a plain" in err) == (1, True), err
    assert Path("chart/templates/a.yaml").read_text() == template
