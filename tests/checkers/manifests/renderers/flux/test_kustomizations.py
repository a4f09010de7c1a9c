"""Following Flux Kustomizations."""

from __future__ import annotations

import base64
from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.manifests.origin import PLAIN, Origin, Overlay, Substitution, Tool
from tests.support.checkers.repository import (
    config_map,
    deployment,
    errors,
    flux,
    git,
    load,
    names,
    obj,
    objects,
    stream,
    unrendered,
    write,
)
from tests.support.programs import needs_kustomize

UNKNOWN = "${N:=default}"
CIPHERTEXT = "ENC[AES256_GCM,data:YQ==]"
REPLICATE_FROM = "replicator.v1.mittwald.de/replicate-from"
SERVER_SIDE = ("ServerSideApply=true",)


@pytest.fixture
def without_kustomize(monkeypatch: pytest.MonkeyPatch) -> None:
    """Read directories directly, which is faster."""
    monkeypatch.setenv("PATH", "")


def source(name: str, kind: str = "ConfigMap", **fields: Any) -> dict[str, Any]:
    return {"kind": kind, "name": name, **fields}


def substituted(**options: Any) -> list[str]:
    return [it.value["data"]["value"] for it in objects(**options) if it.file == "apps/a.yaml"]


def secret(name: str, data: str, **fields: Any) -> dict[str, Any]:
    return obj("Secret", name, data={"N": data}, **fields)


@pytest.mark.usefixtures("without_kustomize")
@pytest.mark.parametrize(
    ("post_build", "expected"),
    [
        ({}, UNKNOWN),  # Without any variables, Flux does not substitute.
        ({"substitute": {"OTHER": "a"}}, "default"),
        ({"substitute": {"N": "inline"}}, "inline"),
        ({"substitute": {"N": "two\nlines"}}, "twolines"),
        ({"substitute": {"N": "${OUTER}"}}, UNKNOWN),
        ({"substitute": {"N": "inline"}, "substituteFrom": [source("one")]}, "inline"),
        ({"substitute": {"N": "inline"}, "substituteFrom": [source("absent")]}, "inline"),
        ({"substituteFrom": [source("one"), source("two")]}, "second"),
        ({"substituteFrom": [source("two"), source("one")]}, "first"),
        ({"substituteFrom": [source("one"), source("empty")]}, "first"),
        ({"substituteFrom": [source("one"), source("absent")]}, UNKNOWN),
        ({"substituteFrom": [source("absent"), source("one")]}, "first"),
        ({"substituteFrom": [source("absent"), source("empty")]}, UNKNOWN),
        ({"substituteFrom": [source("one"), source("absent", optional=True)]}, "first"),
        ({"substituteFrom": [source("one", "Secret")]}, "hidden"),
        ({"substituteFrom": [source("text", "Secret")]}, "plain"),
        ({"substituteFrom": [source("two", "Secret")]}, UNKNOWN),
        ({"substituteFrom": [source("one"), source("sealed", "Secret")]}, UNKNOWN),
        ({"substituteFrom": [source("one"), source("encrypted")]}, UNKNOWN),
        ({"substituteFrom": [source("elsewhere")]}, UNKNOWN),
        ({"substituteFrom": [source("twice")]}, UNKNOWN),
    ],
)
def test_variables(post_build: dict[str, Any], expected: str) -> None:
    hidden = base64.b64encode(b"hidden").decode()
    sources = [
        *(config_map("one", N="first"), config_map("two", N="second"), config_map("empty")),
        *(secret("one", hidden), secret("text", hidden, stringData={"N": "plain"}), secret("sealed", CIPHERTEXT)),
        *(config_map("twice", N="a"), config_map("twice", N="b"), config_map("encrypted", N=CIPHERTEXT)),
        obj("ConfigMap", "elsewhere", metadata={"namespace": "other"}, data={"N": "other"}),
    ]
    kustomization = flux("apps", postBuild=post_build) | {"metadata": {"name": "a", "namespace": "flux"}}
    write({"apps/a.yaml": config_map("a", value=UNKNOWN), "flux.yaml": stream(kustomization, *sources)})
    assert (substituted(), substituted(substitute=("N=given",))) == ([expected], ["given"])


@pytest.mark.usefixtures("without_kustomize")
def test_each_cluster_takes_its_own_source() -> None:
    write({"apps/a.yaml": config_map("a", value="${N}")})
    for name in ("prod", "test"):
        kustomization = flux("apps", postBuild={"substituteFrom": [source("settings")]})
        write({f"{name}/all.yaml": stream(kustomization, config_map("settings", N=name))})
        write({f"{name}/kustomization.yaml": {"resources": ["all.yaml"]}})
    assert substituted() == ["prod", "test"]


@pytest.mark.usefixtures("without_kustomize")
def test_source_that_is_built_later_is_found() -> None:
    write(
        {
            "apps/a.yaml": config_map("a", value="${N}"),
            "outer/b.yaml": flux("inner"),
            "inner/c.yaml": config_map("c", N="late"),
        }
    )
    write({"flux/all.yaml": stream(flux("apps", postBuild={"substituteFrom": [source("c")]}), flux("outer"))})
    assert substituted() == ["late"]


@pytest.mark.slow
@needs_kustomize
def test_generated_source_is_found() -> None:
    generator = {"name": "settings", "literals": ["N=generated"], "options": {"disableNameSuffixHash": True}}
    write(
        {
            "settings/kustomization.yaml": {"configMapGenerator": [generator]},
            "apps/a.yaml": config_map("a", value="${N}"),
        }
    )
    write({"flux/all.yaml": stream(flux("apps", postBuild={"substituteFrom": [source("settings")]}), flux("settings"))})
    assert substituted() == ["generated"]


@pytest.mark.usefixtures("without_kustomize")
def test_tree_of_kustomizations_is_one_overlay() -> None:
    write({"cluster/a.yaml": flux("tenants"), "tenants/b.yaml": flux("apps"), "apps/c.yaml": config_map("c")})
    tenants, apps = Path("tenants").absolute(), Path("apps").absolute()
    assert [it.origin for it in objects()] == [
        PLAIN,
        Origin(
            "tenants", Overlay("cluster"), Substitution.POST_BUILD, (tenants,), Tool.KUSTOMIZE_CONTROLLER, SERVER_SIDE
        ),
        Origin(
            "apps", Overlay("cluster"), Substitution.POST_BUILD, (tenants, apps), Tool.KUSTOMIZE_CONTROLLER, SERVER_SIDE
        ),
    ]


@pytest.mark.usefixtures("without_kustomize")
def test_directory_is_built_once_for_each_different_request() -> None:
    write({"apps/a.yaml": config_map("a"), "flux/a.yaml": stream(flux("apps"), flux("apps"), flux("apps", prune=True))})
    assert names().count("a") == 2


@pytest.mark.usefixtures("without_kustomize")
def test_cycles_end() -> None:
    write(
        {"a/a.yaml": flux("b"), "b/b.yaml": flux("c"), "c/c.yaml": flux("b", prune=True), "self/d.yaml": flux("self")}
    )
    assert names() == ["b", "b", "c", "self"]


@pytest.mark.usefixtures("without_kustomize")
def test_directory_is_still_read_if_its_kustomization_is_never_built() -> None:
    write(
        {"apps/a.yaml": config_map("a"), "flux/patch.yaml": flux("apps"), "flux/kustomization.yaml": {"resources": []}}
    )
    assert [(it.file, it.origin) for it in objects()] == [("apps/a.yaml", PLAIN)]


@pytest.mark.usefixtures("without_kustomize")
def test_directory_without_a_kustomization_takes_manifests_and_the_topmost_kustomizations() -> None:
    write(
        {
            "flux.yaml": flux("./apps/"),
            "apps/a.yaml": config_map("a"),
            "apps/values.json": {"a": 1},
            "apps2/e.yaml": config_map("e"),
        }
    )
    write(
        {
            "apps/b/kustomization.yaml": {"resources": ["b.yaml"]},
            "apps/b/b.yaml": config_map("b"),
            "apps/b/c.yaml": config_map("c"),
        }
    )
    write({"apps/b/d/kustomization.yaml": {"resources": ["d.yaml"]}, "apps/b/d/d.yaml": config_map("d")})
    assert [it.file for it in objects() if it.origin.label == "apps"] == ["apps/a.yaml", "apps/b/b.yaml"]
    assert names() == [".-apps-", "a", "b", "c", "d", "e"]


@pytest.mark.usefixtures("without_kustomize")
@pytest.mark.parametrize(
    ("path", "spec", "built"),
    [
        ("apps", {}, "apps"),
        ("/apps", {}, "apps"),
        ("web", {}, "repo/web"),
        ("repo/web", {"sourceRef": {"kind": "ExternalArtifact"}}, "repo/web"),
        ("apps", {"sourceRef": {"kind": "ExternalArtifact"}}, None),
        ("./", {}, None),
        ("gone", {}, None),
        ("project/apps", {}, None),
        ("a\0", {}, None),
    ],
)
def test_path_is_looked_up_from_the_outermost_directory(path: str, spec: dict[str, Any], built: str | None) -> None:
    write({f"{name}/a.yaml": config_map("a") for name in ("apps", "repo/apps", "repo/web")})
    write({"repo/flux/a.yaml": flux(path, **spec)})
    assert [it.origin.label for it in objects() if it.origin.label] == ([built] if built else [])
    assert unrendered(load()) == ([] if built else [f"not in the input: {path}"])


@pytest.mark.slow
@needs_kustomize
def test_transformations() -> None:
    component = {"apiVersion": "kustomize.config.k8s.io/v1alpha1", "kind": "Component", "commonAnnotations": {"c": "d"}}
    patch = {"target": {"kind": "Deployment"}, "patch": "- {op: replace, path: /spec/replicas, value: 3}"}
    spec = {
        "targetNamespace": "shop",
        "namePrefix": "x-",
        "nameSuffix": "-y",
        "images": [{"name": "a", "newTag": "v2"}],
        "patches": [patch],
        "components": ["../part", "../gone"],
        "ignoreMissingComponents": True,
        "commonMetadata": {"labels": {"team": "t"}, "annotations": {"e": "f"}},
    }
    write({"apps/a.yaml": deployment(), "part/kustomization.yaml": component, "flux.yaml": flux("apps", **spec)})
    _, built = objects()
    assert (built.file, built.value["spec"]["replicas"]) == ("apps/a.yaml", 3)
    assert built.value["spec"]["template"]["spec"]["containers"][0]["image"] == "a:v2"
    assert built.value["metadata"] == {
        "name": "x-a-y",
        "namespace": "shop",
        "labels": {"team": "t"},
        "annotations": {"c": "d", "e": "f"},
    }


@pytest.mark.slow
@needs_kustomize
def test_failure_has_the_same_message_on_every_run() -> None:
    write({"apps/a.yaml": config_map("a"), "flux.yaml": flux("apps", components=["gone"])})
    first, second = errors(load()), errors(load())
    assert (first == second, list(first), "../" in first["apps/a.yaml"]) == (True, ["apps/a.yaml"], False)


@pytest.mark.slow
@needs_kustomize
def test_patch_needs_no_target_and_malformed_entries_are_ignored() -> None:
    patches = [{"patch": stream(config_map("a", b="c"))}, 1]
    write({"apps/a.yaml": config_map("a"), "flux.yaml": flux("apps", patches=patches, components=[1], images=1)})
    assert objects()[1].value["data"] == {"b": "c"}


@pytest.mark.usefixtures("without_kustomize")
def test_kustomization_that_deploys_itself_is_built_once() -> None:
    write({"prod/kustomization.yaml": {"resources": ["../flux.yaml"]}, "flux.yaml": flux("prod")})
    assert (names("prod"), unrendered(load("prod"))) == (["prod"], [])


@pytest.mark.slow
@needs_kustomize
@pytest.mark.parametrize(("values", "expected"), [({"ENV": "prod"}, ["x-prod"]), ({}, ["x-prod", "x-test"])])
def test_path_with_a_variable_is_built_only_with_the_changes(values: dict[str, str], expected: list[str]) -> None:
    root = flux("cluster", postBuild={"substitute": values, "substituteFrom": [source("absent")]})
    apps = flux("apps/${ENV}", namePrefix="x-") | {"metadata": {"name": "apps"}}
    write({"cluster/a.yaml": stream(root, apps)})
    for name in ("prod", "test"):
        write({f"apps/{name}/kustomization.yaml": {"resources": ["a.yaml"]}, f"apps/{name}/a.yaml": config_map(name)})
    maps = [document for document in objects() if document.value["kind"] == "ConfigMap"]
    assert [document.value["metadata"]["name"] for document in maps if document.owner] == expected
    assert len(maps) == 2


@pytest.mark.usefixtures("without_kustomize")
def test_each_tenant_gets_its_own_variables() -> None:
    write({"apps/a.yaml": config_map("a", value="${N}")})
    for name in ("one", "two"):
        metadata = {"metadata": {"name": "settings", "namespace": name}}
        kustomization = flux("apps", postBuild={"substituteFrom": [source("settings")]})
        write({f"flux/{name}.yaml": stream(kustomization | metadata, config_map("", N=name) | metadata)})
    assert substituted() == ["one", "two"]


@pytest.mark.usefixtures("without_kustomize")
@pytest.mark.parametrize(
    "files",
    [
        {"prod/a.yaml": stream(flux("other"), config_map("settings", N="prod")), "other/a.yaml": ""},
        {"dev/b.yaml": obj("ConfigMap", "settings", metadata={"annotations": {REPLICATE_FROM: "a/b"}})},
    ],
)
def test_source_of_another_cluster_or_a_stub_says_nothing(files: dict[str, Any]) -> None:
    write({"dev/a.yaml": flux("apps", postBuild={"substituteFrom": [source("settings")]})})
    write({"apps/a.yaml": config_map("a", value=UNKNOWN)} | files)
    assert substituted(follow_releases=True) == [UNKNOWN]


@pytest.mark.usefixtures("without_kustomize")
@pytest.mark.parametrize("spec", [{}, {"decryption": {"provider": "sops"}}])
def test_encrypted_secret_needs_decryption(spec: dict[str, Any]) -> None:
    write({"apps/a.yaml": secret("a", CIPHERTEXT, sops={}), "flux.yaml": flux("apps", **spec)})
    assert list(errors(load(follow_releases=True))) == ([] if spec else ["apps/a.yaml"])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("url", "is_built"), [("oci://ghcr.io/team/manifests", True), ("oci://ghcr.io/vendor/a", False)]
)
def test_artifact_is_built_from_the_checkout_only_if_it_is_named_like_it(url: str, *, is_built: bool) -> None:
    artifact = obj("OCIRepository", "a", "source.toolkit.fluxcd.io/v1", spec={"url": url})
    write(
        {
            "apps/a.yaml": config_map("a"),
            "flux.yaml": stream(artifact, flux("apps", sourceRef=source("a", "OCIRepository"))),
        }
    )
    git("init -q", "remote add origin https://example.com/team/fleet")
    assert any(document.origin.label for document in objects()) is is_built


@pytest.mark.slow
@needs_kustomize
@pytest.mark.parametrize(
    ("text", "operation", "expected"),
    [
        ("${N}", "op: add, path: /data/N, value: patched", ["N"]),
        ("${N}", "op: remove, path: /data/N", ["N"]),
        ("${N}", f"op: add, path: /data/N, value: '{CIPHERTEXT}'", ["N"]),
        ("${M:=a}", "op: add, path: /data/M, value: patched", ["M"]),
        ("${N}", "op: add, path: /data/M, value: patched", []),
        ("$${N}", "op: add, path: /data/N, value: patched", []),
    ],
)
def test_a_variable_that_is_patched_after_its_use_is_reported(text: str, operation: str, expected: list[str]) -> None:
    patch = {"target": {"kind": "ConfigMap"}, "patch": f"- {{{operation}}}"}
    write({"apps/a.yaml": config_map("a", value=text), "inner/c.yaml": config_map("c", N="written")})
    write({"outer/b.yaml": flux("inner", patches=[patch])})
    write({"flux/all.yaml": stream(flux("apps", postBuild={"substituteFrom": [source("c")]}), flux("outer"))})
    causes = [entry.cause for entry in load(follow_releases=True).unrendered]
    assert [cause.detail for cause in causes if cause.is_warning] == expected
    assert load(follow_releases=True, substitute=("N=given", "M=given")).unrendered == []
    assert load().unrendered == []


@pytest.mark.usefixtures("without_kustomize")
def test_a_variable_that_only_another_cluster_sets_is_reported() -> None:
    write({"apps/a.yaml": config_map("a", value="${N}")})
    write({"inner/prod/c.yaml": config_map("c", N="prod"), "inner/test/c.yaml": config_map("c", M="test")})
    for name in ("prod", "test"):
        apps = flux("apps", postBuild={"substituteFrom": [source("c")]})
        write({f"{name}/all.yaml": stream(apps, flux(f"outer/{name}")), f"outer/{name}/b.yaml": flux(f"inner/{name}")})
    entries = load(follow_releases=True).unrendered
    assert [(entry.file, entry.cause.detail) for entry in entries] == [("test/all.yaml", "N")]
