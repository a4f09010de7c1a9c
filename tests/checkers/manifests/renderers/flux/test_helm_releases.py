"""Flux HelmReleases."""

from __future__ import annotations

import json
from typing import Any

import pytest

from tests.support.checkers.charts import Repository, block, chart, flux_source, helm_release
from tests.support.checkers.repository import config_map, deployed, flux, load, obj, outcome, stream, write
from tests.support.programs import needs_helm, needs_kustomize

pytestmark = [pytest.mark.slow, needs_helm]


def port(**options: Any) -> Any:
    (service,) = deployed(**options)
    return service["spec"]["ports"][0]


@pytest.mark.parametrize(
    ("spec", "name", "namespace"),
    [
        ({}, "web", "shop"),
        ({"targetNamespace": "eu"}, "eu-web", "eu"),
        ({"targetNamespace": "eu", "releaseName": "site"}, "site", "eu"),
        (
            {"targetNamespace": "a-very-lengthy-target-namespace-with-a-nice-object-name"},
            "a-very-lengthy-target-namespace-with-a-n-",
            "a-very-lengthy-target-namespace-with-a-nice-object-name",
        ),
    ],
)
def test_name_and_namespace(spec: dict[str, Any], name: str, namespace: str) -> None:
    write(chart() | {"a.yaml": helm_release(**spec)})
    (metadata,) = (it["metadata"] for it in deployed())
    assert metadata["name"][:41] == name
    assert metadata["namespace"] == metadata["labels"]["namespace"] == namespace


def test_only_validate_follows_releases() -> None:
    write(chart() | {"a.yaml": helm_release()})
    assert [it.origin.label for _, it in load().inputs] == ["", "c"]  # type: ignore[union-attr]


@pytest.mark.parametrize(
    ("values", "references", "expected"),
    [
        ({}, [], 81),
        ({}, [{"valuesKey": "a"}], 82),
        ({}, [{"valuesKey": "a"}, {"valuesKey": "b"}], 83),
        ({"port": 84}, [{"valuesKey": "a"}], 84),
        ({"port": 84}, [{"valuesKey": "number", "targetPath": "port"}, {"valuesKey": "a"}], 85),
    ],
)
def test_precedence_of_values(values: object, references: list[dict[str, str]], expected: int) -> None:
    release = helm_release(values=values, valuesFrom=[{"kind": "ConfigMap", "name": "v"} | it for it in references])
    release["spec"]["chart"]["spec"]["valuesFiles"] = ["c/values.yaml", "./c/other.yaml"]
    source = config_map("v", a="port: 82", b="port: 83", number="85")
    write(chart() | {"a.yaml": stream(release, source), "c/other.yaml": "port: 81"})
    assert port()["port"] == expected


@needs_kustomize
def test_a_release_that_no_kustomization_lists_cannot_fail() -> None:
    write({"kustomization.yaml": {"resources": ["b.yaml"]}, "b.yaml": config_map("b"), "a.yaml": helm_release("../c")})
    assert outcome().startswith("probably not deployed")


def test_value_files_replace_the_defaults() -> None:
    (release := helm_release())["spec"]["chart"]["spec"]["valuesFiles"] = ["c/other.yaml"]
    write(chart() | {"a.yaml": release, "c/other.yaml": "port: 81"})
    assert port() == {"port": 81, "protocol": None}


@needs_kustomize
def test_values_are_not_taken_from_another_cluster() -> None:
    write({f"{name}/kustomization.yaml": {"resources": ["a.yaml"]} for name in "xy"})
    write({"x/a.yaml": helm_release(valuesFrom=[{"kind": "ConfigMap", "name": "v", "valuesKey": "a"}])})
    write(chart() | {"y/a.yaml": config_map("v", a="port: 81")})
    assert outcome() == "known only in the cluster: ConfigMap v"


@pytest.mark.parametrize("kind", ["HelmRepository", "OCI", "OCIRepository", "HelmChart"])
def test_sources(repository: Repository, kind: str) -> None:
    oci, by_name = f"oci://{repository.address}/charts", helm_release("c", "HelmRepository", "1.0.0")
    by_reference = helm_release(chartRef={"kind": kind, "name": "source"})
    index = flux_source("HelmRepository", f"http://{repository.address}")
    objects = {
        "HelmRepository": [by_name, index],
        "OCI": [by_name, flux_source("HelmRepository", oci, type="oci")],
        "OCIRepository": [by_reference, flux_source(kind, f"{oci}/c", ref={"semver": "<1.1"})],
        "HelmChart": [by_reference, index, flux_source(kind, "", **by_name["spec"]["chart"]["spec"])],
    }
    write({"a.yaml": stream(*objects[kind])})
    assert (outcome().partition(":")[0], repository.requests) == ("not downloaded", [])
    assert port(allow_remote=True)["port"] == 80
    assert "1.0.0" in "".join(repository.requests)


@needs_kustomize
def test_post_renderers_apply_in_order() -> None:
    def patch(value: int) -> object:
        operations = json.dumps([{"op": "replace", "path": "/spec/ports/0/port", "value": value}])
        return {"kustomize": {"patches": [{"target": {"kind": "Service"}, "patch": operations}]}}

    release = helm_release(postRenderers=[patch(1), patch(2)], commonMetadata={"labels": {"team": "a"}})
    write(chart() | {"a.yaml": release})
    (service,) = deployed()
    assert (service["spec"]["ports"][0]["port"], service["metadata"]["labels"]["team"]) == (2, "a")


@pytest.mark.parametrize("values_from", [[], [{"kind": "Secret", "name": "elsewhere"}]])
@pytest.mark.parametrize(
    ("data", "key"), [("  a: b\n  a: c\n", "a"), ("  'a': b\n  'a': c\n", "a"), ("  a: b\ndata:\n  c: d\n", "data")]
)
def test_post_renderer_rejects_a_repeated_key(data: str, key: str, values_from: list[object]) -> None:
    template = f"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: a}}\ndata:\n{data}"
    write(chart() | {"c/templates/map.yaml": template, "a.yaml": helm_release(valuesFrom=values_from)})
    assert f'key "{key}" already set in map, which Flux\'s post-renderer rejects' in outcome()


def test_keys_that_are_made_of_missing_values_may_repeat() -> None:
    data = 'data:\n  "{{ .Values.a }}.name": b\n  "{{ .Values.c }}.name": d\n'
    template = f"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: a}}\n{data}"
    release = helm_release(valuesFrom=[{"kind": "Secret", "name": "v"}])
    write(chart() | {"c/templates/map.yaml": template, "a.yaml": release})
    assert outcome() == "known only in the cluster: Secret v"


@needs_kustomize
def test_a_release_has_the_variables_of_its_kustomization() -> None:
    post_build = {"substitute": {"PORT": "81"}, "substituteFrom": [{"kind": "Secret", "name": "elsewhere"}]}
    release = helm_release(values={"port": "${PORT}", "protocol": "${PROTOCOL}"})
    write(chart() | {"apps/a.yaml": block(release), "flux.yaml": flux("apps", postBuild=post_build)})
    assert port() == {"port": 81, "protocol": "${PROTOCOL}"}


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        ({"path": "c", "source": "HelmRepository"}, "not in the input: HelmRepository source"),
        ({"path": "./elsewhere"}, "not in the input: elsewhere"),
        ({"path": "./chars/c"}, "error: HelmRelease shop/web: the path chars/c does not exist; did you mean charts/c?"),
        ({"path": "../c"}, "error: HelmRelease shop/web: the path ../c leads out of the repository"),
        ({"valuesFrom": [{"kind": "Secret", "name": "v"}]}, "known only in the cluster: Secret v"),
        ({"valuesFrom": [{"kind": "ConfigMap", "name": "v"}]}, "error: HelmRelease shop/web: valuesFrom: ConfigMap v"),
        ({"releaseName": "--post-renderer=sh"}, "error: HelmRelease shop/web: 'helm template' failed"),
    ],
)
def test_what_cannot_be_rendered(spec: dict[str, Any], expected: str) -> None:
    release = helm_release(**{"path": "charts/c"} | spec)
    write(chart("charts/c") | chart("../c") | {"a.yaml": stream(release, config_map("v"))})
    assert outcome().startswith(expected)


@pytest.mark.parametrize("value", [1, "a", [1], [{"a": 1}], {"spec": 1}, {"spec": {"chart": [1]}}, None])
def test_fields_of_the_wrong_type_are_left_to_the_schema(value: object) -> None:
    fields = "chart", "chartRef", "values", "valuesFrom", "postRenderers", "install", "commonMetadata", "releaseName"
    releases = [helm_release() for _ in fields]
    for release, field in zip(releases, fields, strict=True):
        release["spec"][field] = value
    write(chart() | {"a.yaml": stream(*releases, obj("HelmRelease", "a", releases[0]["apiVersion"], spec=value))})
    assert len(load(follow_releases=True).inputs) > len(releases)
