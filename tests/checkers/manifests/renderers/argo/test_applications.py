"""Argo CD Applications."""

from __future__ import annotations

import json
from typing import Any

import pytest

from tests.support.checkers.charts import Repository, application, chart
from tests.support.checkers.repository import commit, config_map, deployed, deployment, git, load, outcome, write
from tests.support.programs import needs_helm, needs_kustomize

pytestmark = [pytest.mark.slow, needs_helm]
FILES = {"c/a.yaml": "port: 81", "c/env/1.yaml": "port: 82", "c/env/2.yaml": "port: 83", "shop.yaml": "port: 84"}


@pytest.mark.parametrize(
    ("helm", "expected"),
    [
        ({}, 80),
        ({"valueFiles": ["a.yaml"]}, 81),
        ({"valueFiles": ["a.yaml", "env/*.yaml"]}, 83),
        ({"valueFiles": ["/$ARGOCD_APP_NAMESPACE.yaml"]}, 84),
        ({"valueFiles": ["../shop.yaml", "none.yaml"], "ignoreMissingValueFiles": True}, 84),
        ({"valueFiles": ["a.yaml"], "values": "port: 85"}, 85),
        ({"values": "port: 85", "valuesObject": {"port": 86}}, 86),
        ({"valuesObject": {"port": 86}, "parameters": [{"name": "port", "value": "87"}]}, 87),
        ({"fileParameters": [{"name": "port", "path": "number"}]}, 88),
    ],
)
def test_values(helm: object, expected: int) -> None:
    write(chart() | FILES | {"c/number": "88", "app.yaml": application(helm=helm)})
    (service,) = deployed()
    assert service["spec"]["ports"][0]["port"] == expected
    assert (service["metadata"]["name"], service["metadata"]["namespace"]) == ("web", "shop")


def test_a_remote_chart_with_values_from_another_source(repository: Repository) -> None:
    helm = {"valueFiles": ["$values/shop.yaml"], "releaseName": "site"}
    app = application("", repoURL=f"{repository.address}/charts", chart="c", targetRevision="1.0.0", helm=helm)
    app["spec"]["sources"] = [app["spec"].pop("source"), {"repoURL": "https://example.com/shop", "ref": "values"}]
    write({"shop.yaml": "port: 84", "app.yaml": app})
    (service,) = deployed(allow_remote=True)
    assert (service["metadata"]["name"], service["spec"]["ports"][0]["port"]) == ("site", 84)


@needs_kustomize
def test_a_kustomization_is_built_only_with_the_overrides() -> None:
    options = {"namePrefix": "eu-", "images": ["a=b:2"], "replicas": [{"name": "a", "count": "3"}]}
    write({"k/kustomization.yaml": {"resources": ["a.yaml"]}, "k/a.yaml": deployment()})
    write({"k/.argocd-source.yaml": {"kustomize": {"commonLabels": {"team": "a"}}}})
    write({"app.yaml": application("k", kustomize=options)})
    (found,) = deployed("Deployment")
    assert found["metadata"] == {"name": "eu-a", "namespace": "shop", "labels": {"team": "a"}}
    assert (found["spec"]["replicas"], found["spec"]["template"]["spec"]["containers"][0]["image"]) == (3, "b:2")


@pytest.mark.parametrize(
    ("options", "expected"),
    [({}, "a"), ({"recurse": True}, "ab"), ({"recurse": True, "exclude": "{a.yaml,c.yaml}"}, "b")],
)
def test_a_directory(options: object, expected: str) -> None:
    write({"d/a.yaml": config_map("a"), "d/e/b.yaml": config_map("b"), "app.yaml": application("d", directory=options)})
    found = [it["metadata"] for it in deployed("ConfigMap")]
    assert (len(found), "".join(it["name"] for it in found if it.get("namespace"))) == (2, expected)


def test_applications_that_create_applications_and_themselves() -> None:
    child = json.dumps(application(helm={"values": "port: {{ .Values.port }}"}))
    write(chart() | chart("apps", child) | {"root/a.yaml": application("root", "root")})
    write({"root/b.yaml": application("apps", "apps", helm={"values": "port: 81"})})
    assert [it["spec"]["ports"][0]["port"] for it in deployed()] == [81]
    assert not outcome()


def test_a_chart_of_applications_is_rendered_before_those_that_it_deploys() -> None:
    write(chart(template="# {{ required `a` .Values.a }}"))
    write(chart("z", json.dumps(application(helm={"values": "a: b"}))))
    assert not outcome()


def test_recursion_is_bounded() -> None:
    children = [
        application("c", f"{{{{ .Release.Name }}}}{it}", helm={"values": f"a: {{{{ .Release.Name }}}}{it}"})
        for it in "ab"
    ]
    write(chart(template="\n---\n".join(map(json.dumps, children))) | {"app.yaml": application()})
    assert set(outcome().splitlines()) == {"not supported: too deeply nested"}


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ({"plugin": {}}, "not supported: an Argo CD plugin"),
        ({"repoURL": "https://example.com/others/charts"}, "in another repository"),
        ({"targetRevision": "v1.2.0"}, "in another repository or revision"),
        ({"targetRevision": "production", "path": "elsewhere"}, "in another repository or revision"),
        (
            {"helm": {"fileParameters": [{"name": "a=../token,b", "path": "values.yaml"}]}},
            "error: Application web: the file",
        ),
        ({"path": "elsewhere"}, "error: Application web: the path elsewhere does not exist"),
        ({"path": "elsewhere", "repoURL": "https://example.com/mirror/shop"}, "not in the input"),
        ({"helm": {"valueFiles": ["none.yaml"]}}, "error: Application web: the value file c/none.yaml does not exist"),
        ({"helm": {"valueFiles": ["no-*.yaml"]}}, "error: Application web: the value file c/no-*.yaml does not exist"),
        ({"helm": {"valueFiles": ["*\\"]}}, "error: Application web: the value file"),
        ({"helm": {"valueFiles": ["x" * 300 + "/*"]}}, "error: Application web: the value file"),
        (
            {"helm": {"valueFiles": ["http://127.0.0.1:1/a"]}},
            "not in the input: http://127.0.0.1:1/a: not downloaded",
        ),
        ({"helm": {"valueFiles": ["secrets://a.yaml"]}}, "not in the input: secrets://a.yaml: not supported"),
        ({"helm": {"valueFiles": ["../../token"]}}, "error: Application web: the value file token is outside"),
        ({"helm": {"valueFiles": ["../../t*"]}}, "error: Application web: the value file t* is outside"),
        ({"helm": {"fileParameters": [{"name": "a", "path": "../../token"}]}}, "error: Application web: the file"),
        ({"helm": {"fileParameters": [{"name": "a", "path": "/.git/config"}]}}, "error: Application web: the file"),
    ],
)
def test_what_cannot_be_rendered(source: dict[str, Any], expected: str) -> None:
    write(chart() | {"app.yaml": application(**source)})
    commit()
    git("remote add origin git@example.com:team/shop.git")
    assert outcome().startswith(expected)


@pytest.mark.parametrize("value", [1, "a", [1], [{"a": 1}], {"a": 1}, None])
def test_fields_of_the_wrong_type_are_left_to_the_schema(value: object) -> None:
    helm = dict.fromkeys(("valueFiles", "valuesObject", "parameters", "releaseName", "namespace"), value)
    sources = [{"helm": helm}, {"helm": value, "directory": value}, {"path": value}, {"chart": value, "repoURL": value}]
    write(chart() | {f"app{number}.yaml": application(**source) for number, source in enumerate(sources)})
    assert len(load(follow_releases=True).inputs) > len(sources)


@needs_kustomize
def test_an_application_is_rendered_for_each_cluster_that_has_it() -> None:
    write(chart() | {"base/kustomization.yaml": {"resources": ["a.yaml"]}, "base/a.yaml": application()})
    write({f"{name}/kustomization.yaml": {"resources": ["../base"]} for name in ("dev", "prod")})
    assert len(deployed()) == 2


def test_a_managed_namespace_gets_its_labels() -> None:
    app = application()
    app["spec"]["syncPolicy"] = {
        "syncOptions": ["CreateNamespace=true"],
        "managedNamespaceMetadata": {"labels": {"a": "b"}},
    }
    write(chart() | {"app.yaml": app})
    assert [namespace["metadata"] for namespace in deployed("Namespace")] == [{"name": "shop", "labels": {"a": "b"}}]


@needs_kustomize
def test_an_unlisted_root_application_does_not_render_everything_twice() -> None:
    write(chart() | {"apps/kustomization.yaml": {"resources": ["a.yaml"]}, "apps/a.yaml": application()})
    write({"argocd/kustomization.yaml": {"resources": ["a.yaml"]}, "argocd/a.yaml": config_map("a")})
    write({"argocd/root.yaml": application("apps", "root")})
    assert len(deployed()) == 1


def test_a_failure_of_git_is_reported() -> None:
    write({"a.yaml": application("app"), "app/b.yaml": config_map("b")})
    commit()
    write({".git/config": "["})
    notices: set[str] = set()
    load(follow_releases=True, notices=notices)
    assert ["fatal: bad config line" in notice for notice in notices] == [True]
