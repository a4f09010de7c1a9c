"""Each reason for not checking something applies to one input, and not to another that differs only in that."""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from crdkit.checkers.manifests.renderers.helm import template
from crdkit.checkers.report.unchecked import Reason
from tests.checkers.crontabs import crontab, make_crd, version
from tests.checkers.manifests.charts import SERVICE, application, chart, flux_source, helm_release
from tests.checkers.manifests.repository import config_map, flux, git, obj, project, stream, write
from tests.cli.commands.test_manifest_commands import crdkit
from tests.support.programs import needs_helm, needs_kustomize, version_of
from tests.support.requirements import Requirement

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


def with_origin(files: dict[str, Any]) -> dict[str, Any]:
    return files | {".git/config": '[remote "origin"]\nurl = https://example.com/team/shop.git\n'}


def nested_application(name: str) -> dict[str, Any]:
    return chart(template=json.dumps(application("c", name))) | {"app.yaml": application()}


SITES = {"directories": [{"path": "sites/*"}]}
CRD = {"crd.yaml": make_crd()}
CRONTAB = {"a.yaml": crontab()}
CATALOG = (".", "--crds=../catalog/{kind}.json")
FROM_REPOSITORY = helm_release("c", "HelmRepository")
NO_PORT = {"c/values.yaml": "protocol: TCP"}
LONG_NAME = SERVICE.replace("{{ .Release.Name }}", "{{ .Release.Name }}-" + "a" * 55)
NULL_PORT = "apiVersion: v1\nkind: Service\nmetadata: {name: a}\nspec:\n  ports:\n  {{- range .Values.ports }}\n  - port: {{ . | int }}\n  {{- end }}"
EXAMPLES = {
    Reason.HIDDEN: Example({".a.yaml": config_map("a")}, {".a.yaml": None, "a.yaml": config_map("a")}),
    Reason.NOT_YAML: Example({"a.txt": config_map("a")}, {"a.txt": None, "a.yml": config_map("a")}),
    Reason.NOT_REGULAR: Example({"a.yaml": os.mkfifo}, {"a.yaml": config_map("a")}),
    Reason.EXCLUDED: Example({"a.yaml": config_map("a"), ".crdkit.yaml": "exclude: [a.yaml]"}, {".crdkit.yaml": None}),
    Reason.OUTSIDE: Example({"a": Path("..")}, {"a": Path()}),
    Reason.EMPTY: Example({"a.yaml": ""}, {"a.yaml": config_map("a")}),
    Reason.NOT_A_MANIFEST: Example({"a.yaml": {"metadata": {}, "spec": {}}}, flags=["a.yaml"]),
    Reason.NO_TYPE: Example({"a.yaml": {"metadata": {"name": "a"}, "spec": {}}}, {"a.yaml": service(1)}),
    Reason.OTHER_TOOL: Example({"a.yaml": "#@data/values\na: b"}, {"a.yaml": "# data/values\na: b"}),
    Reason.UNUSED_PATCH: Example(listing("a.yaml") | {"k/patch.yaml": config_map("b")}, listing("patch.yaml")),
    Reason.SOURCE_IGNORED: Example(
        {"flux.yaml": flux("k"), "k/a.yaml": config_map("a"), "k/b.yaml": "", ".sourceignore": "/*\n!/k/b.yaml"},
        {".sourceignore": "/*\n!/k"},
    ),
    Reason.LIBRARY_CHART: Example(chart(type="library"), chart()),
    Reason.RENDERS_NOTHING: Example(chart(template=""), chart()),
    Reason.UNUSED_VALUES: Example(chart() | {"c/values-a.yaml": "a: b", "r.yaml": helm_release()}, {"r.yaml": None}),
    Reason.RENDERING_FAILED: Example(chart(template="{{"), chart()),
    Reason.NOT_BUILT: Example({"k/kustomization.yaml": {"kind": "Component"}}, listing("a.yaml")),
    Reason.IGNORED_KIND: Example({"a.yaml": service(1)}, {"a.yaml": None}, arguments=[".", "--ignore-kind=Service"]),
    Reason.NO_CRD: Example(CRONTAB, CRD),
    Reason.UNUSABLE_CRD: Example(CRONTAB | {"crd.yaml": make_crd(scope="a")}, CRD),
    Reason.OLD_CATALOG: Example(
        CRONTAB | {"../catalog/crontab.json": make_crd(version("v1beta1"))}, CRD, arguments=CATALOG
    ),
    Reason.JSON_SCHEMA: Example(CRONTAB | {"../catalog/crontab.json": {"type": "object"}}, CRD, arguments=CATALOG),
    Reason.SEVERAL_CRDS: Example(
        {f"{name}/kustomization.yaml": {"resources": ["a.yaml"]} for name in "xyz"}
        | {"x/a.yaml": stream(make_crd(), service(1)), "z/a.yaml": crontab()}
        | {"y/a.yaml": stream(make_crd(version(), version("v2", storage=False)), service(1))},
        {"y/a.yaml": stream(make_crd(), service(1))},
    ),
    Reason.ONLY_TYPES: Example(
        {"a.yaml": obj("FlowSchema", "a", "flowcontrol.apiserver.k8s.io/v1")}, {"a.yaml": service(1)}
    ),
    Reason.ENCRYPTED: Example(
        {"a.yaml": config_map("a", a="ENC[AES256_GCM,a]") | {"sops": {}}}, {"a.yaml": config_map("a", a="ENC[]")}
    ),
    Reason.VARIABLE: Example({"a.yaml": service("${PORT}")}, flags=["--substitute=PORT=1"]),
    Reason.SUBSTITUTION_ASSUMED: Example({"a.yaml": config_map("${NAME:=a}")}, flags=["--substitute=NAME=a"]),
    Reason.ACCEPTED_ERROR: Example(
        {"a.yaml": service(0)}, {"a.yaml": service(1)}, arguments=[".", "--write-baseline=../a"]
    ),
    Reason.REMOTE_CHART: Example(
        {"r.yaml": stream(FROM_REPOSITORY, flux_source("HelmRepository", "http://127.0.0.1:1"))},
        flags=["--allow-remote"],
    ),
    Reason.REMOTE_BASE: Example(listing("a.yaml", "https://example.com/a"), listing("a.yaml")),
    Reason.CHART_NOT_FETCHED: Example(
        {"r.yaml": stream(FROM_REPOSITORY, flux_source("HelmRepository", "s3://a"))},
        {"r.yaml": stream(FROM_REPOSITORY, flux_source("HelmRepository", "https://a"))},
    ),
    Reason.MISSING_DEPENDENCY: Example(depending_on("https://example.com"), chart("c/charts/d", "")),
    Reason.REMOTE_SCHEMA: Example(with_schema("https://example.com/a"), with_schema("#/definitions/a")),
    Reason.UNUSABLE_SCHEMA: Example(with_schema(Path(__file__).as_uri()), with_schema("#/definitions/a")),
    Reason.OTHER_REPOSITORY: Example(
        with_origin(chart()) | {"r.yaml": application(repoURL="https://example.com/a/b")}, {"r.yaml": application()}
    ),
    Reason.OTHER_REVISION: Example(
        chart() | {"r.yaml": application(targetRevision="v1")}, {"r.yaml": application(targetRevision="HEAD")}
    ),
    Reason.PATH_NOT_IN_CHECKOUT: Example({"r.yaml": application(targetRevision="v1")}, chart()),
    Reason.PATH_NOT_FOUND: Example({"r.yaml": application()}, with_origin({})),
    Reason.PATH_NOT_IN_INPUT: Example(listing("a.yaml") | {"r.yaml": flux("k")}, flags=["k"], arguments=["r.yaml"]),
    Reason.SOURCE_NOT_IN_INPUT: Example(
        {"r.yaml": FROM_REPOSITORY}, {"s.yaml": flux_source("HelmRepository", "https://a")}
    ),
    Reason.VALUES_NOT_IN_INPUT: Example(
        chart() | {"r.yaml": helm_release(valuesFrom=[{"kind": "ConfigMap", "name": "v", "valuesKey": "a"}])},
        {"v.yaml": config_map("v", a="port: 81")},
    ),
    Reason.NOT_RENDERED: Example(
        {"r.yaml": obj("ApplicationSet", "a", "argoproj.io/v1alpha1", spec={"generators": [{"clusters": {}}]})},
        {"r.yaml": obj("ApplicationSet", "a", "argoproj.io/v1alpha1", spec={"generators": [{"list": {}}]})},
    ),
    Reason.NO_MATCH: Example(
        {"r.yaml": obj("ApplicationSet", "a", "argoproj.io/v1alpha1", spec={"generators": [{"git": SITES}]})},
        {"sites/a/README": ""},
    ),
    Reason.NESTED: Example(nested_application("{{ .Release.Name }}a"), nested_application("a")),
    Reason.CLUSTER_STATE: Example(
        chart(template='{{ if not (.Capabilities.APIVersions.Has "example.com/v1") }}{{ fail "a" }}{{ end }}'), CRD
    ),
    Reason.DEMANDS_VALUES: Example(chart(template='# {{ required "a" .Values.a }}'), {"c/ci/a-values.yaml": "b: c"}),
    Reason.COMBINED_VALUES: Example(
        chart() | NO_PORT | {"c/values-a.yaml": "a: b", "c/values-b.yaml": "port: 80"}, {"c/values-b.yaml": "b: c"}
    ),
    Reason.HELM_VERSION: Example(
        depending_on("file://../d")
        | chart("d", NULL_PORT)
        | {"d/values.yaml": "ports: {a: 1, b: null}", "r.yaml": application(helm={"values": "d: {a: b}"})},
        {"d/values.yaml": "ports: {a: 1, b: 0}"},
    ),
    Reason.RELEASE_NAME: Example(chart(template=LONG_NAME), chart(template=LONG_NAME.replace("a" * 55, "a" * 62))),
    Reason.NOT_DEPLOYED: Example(listing("a.yaml") | {"k/b.yaml": service(0)}, listing("a.yaml", "b.yaml")),
    Reason.PART_OF_REPOSITORY: Example(
        listing("a.yaml") | {"flux/r.yaml": flux("k")}, flags=["."], arguments=["flux", "k"]
    ),
    Reason.ONLY_AS_INSTALL: Example(
        chart(template='{{ if .Release.IsUpgrade }}{{ fail "a" }}{{ end }}'),
        chart(template="# {{ .Release.IsUpgrade }}"),
        arguments=[".", "--against=ok.yaml"],
    ),
}
OF_OTHER_COMMANDS = {
    Reason.NOT_A_CRD,
    Reason.WEBHOOK_NOT_RUNNING,
    Reason.INCONCLUSIVE,
    Reason.NOTHING_TO_CONVERT,
    Reason.NOT_EXERCISED,
}
"""These are tested with ``lint``, the applier and ``explore``."""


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


def applies(reason: Reason, *arguments: str) -> bool:
    """Return whether a report has a reason for something that is unchecked, or for an error that is only a warning."""
    report = json.loads(crdkit("validate", "--output=json", "--jobs=1", *arguments).stdout)
    parts = reason.text.split("{}")
    texts = [entry["reason"] for entry in report["unchecked"]]
    texts += [finding["message"].rpartition(" (")[2] for finding in report["findings"]]
    return any(text.startswith(parts[0]) and parts[-1] in text for text in texts)


def parameter(reason: Reason) -> object:
    text = repr(EXAMPLES[reason])
    marks = [needs_helm] if "Chart.yaml" in text else []
    if "ustomization" in text:
        marks.append(needs_kustomize)
    if reason is Reason.HELM_VERSION:
        marks.append(Requirement.HELM.skip_unless(version_of("helm", "version", "--short") >= (4, 0)))
    return pytest.param(reason, id=reason.name, marks=marks)


@pytest.mark.parametrize("reason", [parameter(reason) for reason in EXAMPLES])
def test_reason_applies_only_where_it_should(reason: Reason) -> None:
    files, change, flags, arguments = EXAMPLES[reason]
    git("init -q")
    create({"ok.yaml": config_map("ok")} | files)
    assert applies(reason, *arguments)
    create(change)
    assert not applies(reason, *arguments, *flags)


@needs_helm
def test_release_needs_a_recent_helm(monkeypatch: pytest.MonkeyPatch) -> None:
    write(chart() | {"r.yaml": helm_release()})
    assert not applies(Reason.NO_HELM, "r.yaml")
    monkeypatch.setattr(template, "version", lambda: "v3.16.4")
    assert applies(Reason.NO_HELM, "r.yaml")


def test_every_reason_has_an_example() -> None:
    assert set(Reason) == {*EXAMPLES, *OF_OTHER_COMMANDS, Reason.NO_HELM}


def test_every_reason_is_documented() -> None:
    page = (Path(__file__).parents[3] / "docs/reference/gitops.md").read_text()
    assert [reason for reason in Reason if f"| `{reason.text.format('...')}` |" not in page] == []
