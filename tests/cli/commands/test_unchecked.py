"""Each reason for not checking something applies to one input, and not to another that differs only in that."""

import json
import os
from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from crdkit.checkers.manifests.render.helm import template
from crdkit.checkers.report.unchecked import Reason
from tests.support.checkers.charts import chart, helm_release
from tests.support.checkers.crontabs import crontab, make_crd, version
from tests.support.checkers.repository import config_map, git, obj, project, stream, write
from tests.support.cli.commands import crdkit
from tests.support.programs import needs_helm, needs_kustomize

__all__ = ["project"]


class Example(NamedTuple):
    """The ``files`` to which a reason applies, and what to ``change`` or which ``flags`` to add so that it does not."""

    files: dict[str, Any]
    change: dict[str, Any] = {}  # noqa: RUF012
    flags: Sequence[str] = ()
    arguments: Sequence[str] = (".",)


def service(port: object) -> dict[str, Any]:
    return obj("Service", "a", spec={"ports": [{"port": port}]})


def listing(*resources: str) -> dict[str, Any]:
    return {"k/kustomization.yaml": {"resources": list(resources)}, "k/a.yaml": config_map("a")}


def depending_on(repository: str) -> dict[str, Any]:
    return chart(dependencies=[{"name": "d", "version": "1.0.0", "repository": repository}])


def with_schema(reference: str) -> dict[str, Any]:
    return chart() | {"c/values.schema.json": {"properties": {"port": {"$ref": reference}}, "definitions": {"a": {}}}}


CRD = {"crd.yaml": make_crd()}
CRONTAB = {"a.yaml": crontab()}
CATALOG = (".", "--crds=../catalog/{kind}.json")
NO_PORT = {"c/values.yaml": "protocol: TCP"}
EXAMPLES = {
    (Reason.NOT_DEPLOYED, "hidden"): Example(
        {".a.yaml": config_map("a")}, {".a.yaml": None, "a.yaml": config_map("a")}
    ),
    (Reason.NOT_DEPLOYED, "not YAML"): Example(
        {"a.yml.j2": config_map("a")}, {"a.yml.j2": None, "a.yml": config_map("a")}
    ),
    (Reason.NO_OBJECTS, "not a regular file"): Example({"a.yaml": os.mkfifo}, {"a.yaml": config_map("a")}),
    (Reason.EXCLUDED, ""): Example(
        {"a.yaml": config_map("a"), ".crdkit.yaml": "exclude: [a.yaml]"}, {".crdkit.yaml": None}
    ),
    (Reason.NOT_IN_INPUT, "link"): Example({"a": Path("..")}, {"a": Path()}),
    (Reason.NO_OBJECTS, "empty"): Example({"a.yaml": ""}, {"a.yaml": config_map("a")}),
    (Reason.NO_OBJECTS, "not a manifest"): Example({"a.yaml": {"metadata": {}, "spec": {}}}, flags=["a.yaml"]),
    (Reason.UNSUPPORTED, "no apiVersion"): Example(
        {"a.yaml": {"metadata": {"name": "a"}, "spec": {}}}, {"a.yaml": service(1)}
    ),
    (Reason.NOT_DEPLOYED, "input of ytt"): Example(
        {"a.yaml": "#@data/values\n" + stream(service(1))}, {"a.yaml": service(1)}
    ),
    (Reason.NOT_DEPLOYED, "patch"): Example(
        listing("a.yaml") | {"k/patch.yaml": config_map("b")}, listing("patch.yaml")
    ),
    (Reason.NO_OBJECTS, "library"): Example(chart(type="library"), chart()),
    (Reason.NO_OBJECTS, "not known to render"): Example(chart(template="{{/* */}}"), chart()),
    (Reason.NO_OBJECTS, "not a template of its chart"): Example(
        chart() | {"c/a.yaml": "a: b"}, flags=["--helm-values=a.yaml"]
    ),
    (Reason.NO_OBJECTS, "rendering failed"): Example(chart(template="{{"), chart()),
    (Reason.NO_OBJECTS, "not part of any build"): Example(
        {"k/kustomization.yaml": {"kind": "Component"}}, listing("a.yaml")
    ),
    (Reason.EXCLUDED, "--ignore-kind"): Example(
        {"a.yaml": service(1)}, {"a.yaml": None}, arguments=[".", "--ignore-kind=Service"]
    ),
    (Reason.NO_CRD, ""): Example(CRONTAB, CRD),
    (Reason.OTHER_FINDING, "the CRD"): Example(CRONTAB | {"crd.yaml": make_crd(scope="a")}, CRD),
    (Reason.INEXACT_CRD, "older"): Example(
        CRONTAB | {"../catalog/crontab.json": make_crd(version("v1beta1"))}, CRD, arguments=CATALOG
    ),
    (Reason.INEXACT_CRD, "JSON Schema"): Example(
        CRONTAB | {"../catalog/crontab.json": {"type": "object"}}, CRD, arguments=CATALOG
    ),
    (Reason.INEXACT_CRD, "other overlays"): Example(
        {f"{name}/kustomization.yaml": {"resources": ["a.yaml"]} for name in "xyz"}
        | {"x/a.yaml": stream(make_crd(), service(1)), "z/a.yaml": crontab()}
        | {"y/a.yaml": stream(make_crd(version(), version("v2", storage=False)), service(1))},
        {"y/a.yaml": stream(make_crd(), service(1))},
    ),
    (Reason.UNSUPPORTED, "only the types"): Example(
        {"a.yaml": obj("FlowSchema", "a", "flowcontrol.apiserver.k8s.io/v1")}, {"a.yaml": service(1)}
    ),
    (Reason.NEEDS_CLUSTER, "SOPS"): Example(
        {"a.yaml": config_map("a", a="ENC[AES256_GCM,a]") | {"sops": {}}}, {"a.yaml": config_map("a", a="ENC[]")}
    ),
    (Reason.NEEDS_VARIABLE, "port"): Example({"a.yaml": service("${PORT}")}, flags=["--substitute=PORT=1"]),
    (Reason.NEEDS_VARIABLE, "default is assumed"): Example(
        {"a.yaml": config_map("${NAME:=a}")}, flags=["--substitute=NAME=a"]
    ),
    (Reason.OTHER_FINDING, "baseline"): Example(
        {"a.yaml": service(0)}, {"a.yaml": service(1)}, arguments=[".", "--write-baseline=../a"]
    ),
    (Reason.NEEDS_REMOTE, "built without"): Example(listing("a.yaml", "https://example.com/a"), listing("a.yaml")),
    (Reason.NEEDS_REMOTE, "dependency"): Example(depending_on("https://example.com"), chart("c/charts/d", "")),
    (Reason.NEEDS_REMOTE, "schema"): Example(with_schema("https://example.com/a"), with_schema("#/definitions/a")),
    (Reason.UNSUPPORTED, "schema"): Example(with_schema(Path(__file__).as_uri()), with_schema("#/definitions/a")),
    (Reason.UNSUPPORTED, "s3://"): Example(depending_on("s3://a"), depending_on("https://a")),
    (Reason.NEEDS_RENDERER, "what it deploys"): Example({"r.yaml": helm_release()}, {"r.yaml": None}),
    (Reason.NEEDS_CLUSTER, "APIs"): Example(
        chart(template='{{ if not (.Capabilities.APIVersions.Has "example.com/v1") }}{{ fail "a" }}{{ end }}'), CRD
    ),
    (Reason.NEEDS_VALUES, "failed"): Example(
        chart(template='# {{ required "a" .Values.a }}'), {"c/values.yaml": "a: b"}
    ),
    (Reason.NEEDS_VALUES, "other value files"): Example(
        chart() | NO_PORT | {"c/values-a.yaml": "a: b", "c/values-b.yaml": "port: 80"}, {"c/values-b.yaml": "b: c"}
    ),
    (Reason.DOWNLOAD_FAILED, "helm repo add"): Example(
        depending_on("http://127.0.0.1:1"), chart("c/charts/d", ""), arguments=[".", "--allow-remote"]
    ),
    (Reason.NOT_DEPLOYED, "lists the file"): Example(
        listing("a.yaml") | {"k/b.yaml": service(0)}, listing("a.yaml", "b.yaml")
    ),
    (Reason.UNKNOWN_RELEASE, "1.99, emulated as"): Example(
        {".crdkit.yaml": "kube-version: '1.99'"}, {".crdkit.yaml": "kube-version: '1.34.1'"}
    ),
    (Reason.OLD_RELEASE, "1.32, emulated as"): Example(
        {".crdkit.yaml": "kube-version: '1.32'"}, {".crdkit.yaml": "kube-version: '1.33'"}
    ),
    (Reason.NOT_APPLICABLE, "as an install"): Example(
        chart(template='{{ if .Release.IsUpgrade }}{{ fail "a" }}{{ end }}'),
        chart(template="# {{ .Release.IsUpgrade }}"),
        arguments=[".", "--against=ok.yaml"],
    ),
}
OF_OTHER_COMMANDS = {Reason.INCONCLUSIVE, Reason.NOT_EXERCISED, Reason.NOT_EXPLORED}
"""These are tested with ``versions test`` and ``explore``."""
OF_REVISIONS = {Reason.NO_SUBMODULE, Reason.NOT_COMPARED, Reason.HIDES_CRDS}
"""These are tested with git revisions."""


def create(files: dict[str, Any]) -> None:
    """Write files. None removes one, a path makes a link, and a function makes whatever it does."""
    for name, content in files.items():
        Path(name).unlink(missing_ok=True)
        if isinstance(content, Path):
            Path(name).symlink_to(content)
        elif callable(content):
            content(name)
        elif content is not None:
            write({name: content})


def applies(reason: Reason, detail: str, *arguments: str) -> bool:
    """Return whether a report has a reason, with some text in its detail, for something that is unchecked."""
    report = json.loads(crdkit("validate", "--output=json", "--jobs=1", *arguments).stdout)
    texts = [entry["reason"] for entry in report["unchecked"]]
    return any(text.startswith(reason.text.partition("{}")[0]) and detail in text for text in texts)


def parameter(reason: Reason, detail: str) -> object:
    text = repr(EXAMPLES[reason, detail])
    marks = [needs_helm] if "Chart.yaml" in text else []
    if "ustomization" in text:
        marks.append(needs_kustomize)
    return pytest.param(reason, detail, marks=marks)


@pytest.mark.slow
@pytest.mark.parametrize(("reason", "detail"), [parameter(*key) for key in EXAMPLES])
def test_reason_applies_only_where_it_should(reason: Reason, detail: str) -> None:
    files, change, flags, arguments = EXAMPLES[reason, detail]
    git("init -q")
    create({"ok.yaml": config_map("ok")} | files)
    assert applies(reason, detail, *arguments)
    create(change)
    assert not applies(reason, detail, *arguments, *flags)


@needs_helm
def test_a_chart_needs_a_recent_helm(monkeypatch: pytest.MonkeyPatch) -> None:
    write(chart())
    monkeypatch.setattr(template, "version_numbers", lambda _: (3, 16))
    assert "Helm 3.17 or later is needed" in crdkit("validate", ".").stdout


def test_every_reason_has_an_example() -> None:
    others = {Reason.UNREADABLE, Reason.NEEDS_HELM, Reason.NOT_IN_STREAM}
    assert set(Reason) == {reason for reason, _ in EXAMPLES} | OF_OTHER_COMMANDS | OF_REVISIONS | others


def test_every_reason_is_documented() -> None:
    page = (Path(__file__).parents[3] / "docs/reference/reports.md").read_text()
    headings = [reason.text.format("...") for reason in Reason if reason.text != "{}"]
    assert [heading for heading in headings if f"| `{heading}` |" not in page] == []
