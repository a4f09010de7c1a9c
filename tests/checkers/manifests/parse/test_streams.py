"""The sources and the completeness of a rendered stream."""

from typing import Any

import pytest
import yaml

from crdkit.checkers.manifests.parse import documents, streams
from crdkit.checkers.manifests.parse.documents import Input, NoInput
from tests.support.checkers.charts import application, helm_release
from tests.support.checkers.repository import flux, obj, stream

RELEASE = {"labels": {"helm.toolkit.fluxcd.io/name": "web", "helm.toolkit.fluxcd.io/namespace": "shop"}}
KUSTOMIZATION = {"labels": {"kustomize.toolkit.fluxcd.io/name": "apps"}}
APPLICATION = {"annotations": {"argocd.argoproj.io/tracking-id": "team_web:/ConfigMap:shop/a"}}


def read(text: str) -> list[Input]:
    return streams.read("<stdin>", text.encode(), documents.parse(text.encode(), "<stdin>"))


def marked(metadata: dict[str, Any]) -> dict[str, Any]:
    return obj("ConfigMap", "a", metadata=metadata)


@pytest.mark.parametrize(
    ("comment", "metadata", "source"),
    [
        ("", {}, ""),
        ("# Source: web/templates/a.yaml\r\n", {}, "web/templates/a.yaml"),
        ("# Source: web/templates/a.yaml\n", RELEASE, "HelmRelease shop/web"),
        ("", KUSTOMIZATION, "Kustomization apps"),
        ("", APPLICATION, "Application web"),
        ("", {"annotations": {"config.kubernetes.io/origin": "path: ../base/a.yaml\n"}}, "../base/a.yaml"),
    ],
)
def test_the_source_is_what_the_renderer_has_marked(comment: str, metadata: dict[str, Any], source: str) -> None:
    (document,) = documents.parsed(read(f"---\n{comment}{yaml.safe_dump(marked(metadata))}"))
    assert document.origin.label == source


@pytest.mark.parametrize(("metadata", "namespace"), [({}, "shop"), ({"namespace": "own"}, "own")])
def test_the_mark_of_argo_cd_supplies_a_missing_namespace(metadata: dict[str, str], namespace: str) -> None:
    (document,) = documents.parsed(read(stream(marked(APPLICATION | metadata))))
    assert document.value["metadata"]["namespace"] == namespace


@pytest.mark.parametrize("text", ["", "\n", "---\n# Source: a\n---\n", '{"kind": "List", "items": []}'])
def test_an_empty_stream_is_no_input(text: str) -> None:
    with pytest.raises(NoInput, match="<stdin> is empty; the program that wrote it may have failed"):
        read(text)


def test_several_documents_must_end_with_a_newline() -> None:
    with pytest.raises(NoInput, match="<stdin> does not end with a newline"):
        read("kind: Secret\n---\nkind: ConfigMap\napiVersion: v")
    assert len(read('{"kind": "ConfigMap"}')) == len(read("kind: ConfigMap")) == len(read("---\nkind: Secret")) == 1


@pytest.mark.parametrize(
    ("marks", "missing"),
    [
        ([], []),
        ([KUSTOMIZATION], ["HelmRelease", "Application"]),
        ([RELEASE, APPLICATION], ["Kustomization"]),
        ([KUSTOMIZATION, RELEASE, APPLICATION], []),
    ],
)
def test_a_marked_stream_shows_what_was_not_rendered(marks: list[dict[str, Any]], missing: list[str]) -> None:
    objects = documents.parsed(read(stream(flux("apps"), helm_release(), application(), *map(marked, marks))))
    assert [document.value["kind"] for document in streams.without_output(list(objects))] == missing
