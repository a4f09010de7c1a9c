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
    names = {"seats": "capacity", "heated": "warm", "capacity": "seats", "warm": "heated"}
    return obj | {"apiVersion": api_version, "spec": {names.get(key, key): item for key, item in obj["spec"].items()}}


def needs_defaults(obj: Any, api_version: str) -> Any:
    assert obj["spec"].keys() & {"heated", "warm"}
    return rename(obj, api_version)


def like_go(obj: Any, api_version: str) -> Any:
    zero = {"heated" if api_version.endswith("/v1") else "warm": False}
    return rename(obj | {"spec": zero | obj["spec"], "status": {}}, api_version)


def forgets(obj: Any, api_version: str) -> Any:
    return rename(obj | {"spec": {key: item for key, item in obj["spec"].items() if key != "note"}}, api_version)


def omits_zeros(obj: Any, api_version: str) -> Any:
    return rename(obj | {"spec": {key: item for key, item in obj["spec"].items() if item}}, api_version)


def one_way(obj: Any, api_version: str) -> Any:
    if not api_version.endswith("/v1"):
        raise NotImplementedError
    return rename(obj, api_version)


def same(obj: Any, api_version: str) -> Any:
    return obj | {"apiVersion": api_version}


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


@pytest.mark.safety
@pytest.mark.parametrize(
    ("function", "field", "message"),
    [
        ("forgets", "note: x", 'spec.note does not survive the conversion to v1 and back: "x" comes back as no value'),
        ("omits_zeros", "decks: 0", "spec.decks does not survive the conversion to v1 and back: 0 comes back as no"),
        ("omits_zeros", 'note: ""', "spec.note does not survive"),
        ("omits_zeros", "heated: false", "false comes back as true"),
        ("one_way", "note: x", "cannot check for lost values, since converting back to v1beta1 fails: "),
    ],
)
def test_a_value_that_does_not_come_back_is_reported(function: str, field: str, message: str) -> None:
    write_crd(*[{"decks": {"type": "integer"}}] * 2)
    Path("app/a.yaml").write_text(text := ferry(f"{{seats: 1, {field}}}"))
    for flags in ((), ("--in-place",)):
        code, _, err = convert("app", *flags, function=function)
        assert (code, message in err) == (1, True), err
    assert Path("app/a.yaml").read_text() == text


def test_a_zero_that_comes_back_as_a_default_is_not_lost() -> None:
    write_crd(*[{"decks": {"type": "integer", "default": 0}}] * 2)
    assert convert("-", stdin=ferry("{seats: 1, decks: 0}"), function="omits_zeros")[::2] == (0, "")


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


def write_overlay(settings: str, patch: str = "", spec: str = "{seats: 1}") -> dict[Path, bytes]:
    """Write a kustomization that has ``app`` as its base, and return the content of all files."""
    Path("app/a.yaml").write_text(ferry(spec))
    Path("app/kustomization.yaml").write_text("resources: [a.yaml]")
    Path("prod").mkdir()
    Path("prod/kustomization.yaml").write_text(f"resources: [../app]\n{settings}\n")
    if patch:
        Path("prod/p.yaml").write_text(patch)
    return contents()


def contents() -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in Path().glob("*/*.yaml")}


ADD_NOTE = "- {op: add, path: /spec/note, value: x}"
ONLY_OLD = "selects Ferry.example.com in v1beta1, but not in v1"
RESHAPED = "may select Ferry.example.com, whose fields change in v1"
COPY_NAME = "{source: {kind: Ferry}, targets: [{select: {name: a}, fieldPaths: [metadata.name]}]}"


@needs_kustomize
@pytest.mark.slow
@pytest.mark.safety
@pytest.mark.parametrize(
    ("settings", "patch", "message"),
    [
        ("patches: [{path: p.yaml}]", ferry("{note: null}"), f"p.yaml: {ONLY_OLD}"),
        (f"patches: [{{patch: {json.dumps(ferry('{note: x}'))}}}]", "", f"patches[0].patch: {ONLY_OLD}"),
        ("patches: [{path: p.yaml, target: {version: v1beta1}}]", ADD_NOTE, f"patches[0].target: {ONLY_OLD}"),
        ("patches: [{path: p.yaml, target: {kind: Canoe|Fer.*}}]", ADD_NOTE, f"patches[0].target: {RESHAPED}"),
        ("patches: [{path: p.yaml, target: {name: a}}]", ADD_NOTE, f"patches[0].target: {RESHAPED}"),
        ("patches: [{path: p.yaml, target: {version: v1, kind: Ferry}}]", ADD_NOTE, "would start to select"),
        ("replacements: [{path: p.yaml}]", f"[{COPY_NAME}]", f"p.yaml: [0].targets[0].select: {RESHAPED}"),
    ],
    ids=["file", "inline", "version", "kind", "name", "new version", "replacement"],
)
def test_a_patch_that_the_conversion_affects_stops_every_write(settings: str, patch: str, message: str) -> None:
    before = write_overlay(settings, patch)
    code, out, err = convert("app", "prod", "--in-place")
    assert (code, out, message in err, "by hand in the same commit" in err) == (1, "", True, True), err
    assert contents() == before
    assert convert("app/a.yaml", "--in-place")[0] == 0


@needs_kustomize
@pytest.mark.slow
def test_a_patch_is_not_converted_without_its_base() -> None:
    before = write_overlay("patches: [{path: p.yaml}]", ferry("{seats: 2}"))
    assert (convert("prod", "--in-place")[0], contents()) == (1, before)


@needs_kustomize
@pytest.mark.slow
@pytest.mark.parametrize(("field", "code"), [("note", 0), ("gone", 1)])
def test_a_patch_by_kind_may_stay_if_only_the_version_changes(field: str, code: int) -> None:
    flags = {name: {"type": "boolean"} for name in ("heated", "warm")}
    write_crd(
        flags | {"capacity": {"type": "integer"}, "gone": {"type": "string"}}, flags | {"seats": {"type": "integer"}}
    )
    patch = ADD_NOTE.replace("note", field)
    write_overlay("patches: [{path: p.yaml, target: {kind: Ferry}}]", patch, "{seats: 1, capacity: 1}")
    assert convert("app", "prod", "--in-place", function="same")[0] == code


@needs_kustomize
@pytest.mark.slow
def test_in_place_converts_the_resources_of_a_kustomization() -> None:
    settings = "patches: [{path: p.yaml, target: {version: v1beta1, kind: Canoe}}]"
    write_overlay(f"{settings}\nconfigMapGenerator: [{{name: c, files: [logo.png]}}]", ADD_NOTE)
    Path("prod/logo.png").write_bytes(b"\xff\xfe\x00\xd8\x00")
    Path("app/unused.yaml").write_text(ferry("{seats: 2}", "b"))
    Path("app/old-patch.yaml").write_text(unused_patch := ferry("{seats: 3}"))
    code, _, err = convert("app", "prod", "--in-place")
    assert (code, "skipped" in err) == (0, True), err
    assert "capacity: 1" in Path("app/a.yaml").read_text()
    assert "capacity: 2" in Path("app/unused.yaml").read_text()
    assert Path("app/old-patch.yaml").read_text() == unused_patch


def test_a_patch_in_a_flux_kustomization_stops_every_write() -> None:
    spec = {"path": "./app", "patches": [{"patch": ADD_NOTE, "target": {"kind": "Ferry"}}]}
    flux = {"apiVersion": "kustomize.toolkit.fluxcd.io/v1", "kind": "Kustomization", "metadata": {"name": "k"}}
    Path("flux.yaml").write_text(yaml.safe_dump(flux | {"spec": spec}))
    code, _, err = convert("app", "flux.yaml", "--in-place")
    assert (code, f"flux.yaml:1: spec.patches[0].target: {RESHAPED}" in err) == (1, True), err
    assert Path("app/a.yaml").read_text() == OLD


@needs_helm
def test_in_place_reports_the_template_of_a_chart() -> None:
    Path("chart/templates").mkdir(parents=True)
    Path("chart/Chart.yaml").write_text("{apiVersion: v2, name: c, version: 1.0.0}")
    template = ferry('{seats: 1, note: "{{ .Release.Name }}"}')
    Path("chart/templates/a.yaml").write_text(template)
    code, _, err = convert("chart", "--in-place")
    assert (code, "chart/templates/a.yaml:1: not converted: this is a Helm template; convert it by hand" in err) == (
        1,
        True,
    ), err
    assert Path("chart/templates/a.yaml").read_text() == template
