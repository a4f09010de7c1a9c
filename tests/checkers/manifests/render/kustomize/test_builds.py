"""Building kustomizations, and attributing the objects to their files."""

import json
import tempfile
from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.manifests.find import sources
from crdkit.checkers.manifests.parse.origin import PLAIN, Origin, Overlay
from tests.support.checkers.charts import Repository, chart
from tests.support.checkers.repository import (
    commit,
    config_map,
    errors,
    flux,
    load,
    names,
    needs_links,
    obj,
    objects,
    skipped,
    stream,
    unrendered,
    write,
)
from tests.support.programs import needs_helm, needs_kustomize

pytestmark = pytest.mark.slow

COMPONENT = {"apiVersion": "kustomize.config.k8s.io/v1alpha1", "kind": "Component"}
BASE = {
    "base/kustomization.yaml": COMPONENT | {"kind": "Kustomization", "resources": ["a.yaml"]},
    "base/a.yaml": config_map("a"),
}


def places(*paths: str, **options: Any) -> dict[str, str]:
    return {it.value["metadata"]["name"]: f"{it.file}:{it.line()}" for it in objects(*paths, **options)}


@pytest.fixture
def without_kustomize(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "")


@needs_kustomize
def test_object_is_attributed_to_its_own_file_whatever_its_name() -> None:
    write({f"{name}.yaml": stream(config_map(name)) for name in ("db", "shop", "web")})
    write({"kustomization.yaml": {"resources": ["db.yaml", "shop.yaml", "web.yaml"], "namePrefix": "shop-"}})
    assert places() == {"shop-db": "db.yaml:3", "shop-shop": "shop.yaml:3", "shop-web": "web.yaml:3"}
    manifests = load(exclude=("shop.yaml",))
    assert ([file for file, _ in manifests.inputs], skipped(manifests)) == (
        ["db.yaml", "web.yaml"],
        {"shop.yaml": "excluded"},
    )


@needs_kustomize
def test_object_is_attributed_to_its_own_document() -> None:
    twins = [obj("Secret", "a", metadata={"namespace": name}) for name in ("one", "two")]
    write({"all.yaml": stream(*map(config_map, ("web", "web-api", "api")), obj("Service", "db"), *twins)})
    write({"kustomization.yaml": {"resources": ["all.yaml"], "namePrefix": "shop-", "nameSuffix": "-db"}})
    found = {it.line(): (it.value["kind"], *it.value["metadata"].values()) for it in objects()}
    assert found == {
        3: ("ConfigMap", "shop-web-db"),
        6: ("ConfigMap", "shop-web-api-db"),
        9: ("ConfigMap", "shop-api-db"),
        12: ("Service", "shop-db-db"),
        15: ("Secret", "shop-a-db", "one"),
        18: ("Secret", "shop-a-db", "two"),
    }


@needs_kustomize
def test_generated_and_renamed_objects_are_attributed_to_the_nearest_place() -> None:
    def rename(name: str) -> dict[str, Any]:
        return {"target": {"name": name}, "patch": f"- {{op: replace, path: /metadata/name, value: {name.upper()}}}"}

    generator = {"name": "g", "options": {"disableNameSuffixHash": True}}
    write({"base/kustomization.yaml": {"resources": ["a.yaml", "b.yaml"], "configMapGenerator": [generator]}})
    write({"base/a.yaml": stream(config_map("a")), "base/b.yaml": stream(config_map("b"), config_map("c"))})
    write({"prod/kustomization.yaml": {"resources": ["../base"], "patches": [rename("a"), rename("b")]}})
    assert places("prod") == {
        "A": "base/a.yaml:3",
        "B": "base/b.yaml:1",
        "c": "base/b.yaml:6",
        "g": "base/kustomization.yaml:1",
    }


@needs_kustomize
def test_output_is_that_of_a_direct_build() -> None:
    values = [obj("Service", "z", metadata={"annotations": {"a": "b"}}), config_map("a")]
    options = {"sortOptions": {"order": "fifo"}, "buildMetadata": ["managedByLabel"]}
    write({"kustomization.yaml": {"resources": ["a.yaml"]} | options, "a.yaml": stream(*values)})
    service, other = (it.value["metadata"] for it in objects())
    assert (service["annotations"], list(other), list(other["labels"])) == (
        {"a": "b"},
        ["labels", "name"],
        ["app.kubernetes.io/managed-by"],
    )


@needs_kustomize
def test_kustomization_that_contains_the_temporary_directory_is_built(monkeypatch: pytest.MonkeyPatch) -> None:
    write({"kustomization.yaml": {"resources": ["a.yaml"], "namePrefix": "x"}, "a.yaml": config_map("a")})
    monkeypatch.setattr(tempfile, "tempdir", str(Path.cwd()))
    assert places() == {"xa": "a.yaml:1"}


@needs_kustomize
def test_failure_has_the_message_of_a_direct_build() -> None:
    write({"kustomization.yaml": {"resources": ["a.yaml"], "colour": "red"}, "a.yaml": config_map("a")})
    manifests = load()
    (message,) = errors(manifests).values()
    assert ('unknown field "colour"' in message, "accumulat" in message, "--kustomize-option" in message) == (
        True,
        False,
        True,
    )
    assert skipped(manifests) == dict.fromkeys(("a.yaml", "kustomization.yaml"), "rendering failed")


@pytest.mark.usefixtures("without_kustomize")
@pytest.mark.parametrize(
    ("paths", "built"), [(".", ["prod", "test"]), ("base prod", ["base", "prod"]), ("base", ["base"])]
)
def test_base_is_built_on_its_own_only_if_it_is_named(paths: str, built: list[str]) -> None:
    write(
        BASE | {"prod/kustomization.yml": {"resources": ["../base"]}, "test/Kustomization": {"resources": ["../base"]}}
    )
    assert [it.origin for it in objects(*paths.split())] == [Origin(name, Overlay(name)) for name in built]


@pytest.mark.usefixtures("without_kustomize")
def test_overlay_does_not_depend_on_how_its_path_is_written() -> None:
    write(BASE)
    (document,) = objects(str(Path("base").absolute()))
    assert document.origin == Origin(str(Path("base").absolute()), Overlay("base"))


@pytest.mark.usefixtures("without_kustomize")
@pytest.mark.parametrize(
    "content",
    [
        {"resources": ["gone.yaml"]},
        {"resources": ["a\0"]},
        {"resources": ["a.yaml"], "namespace": "a"},
        {"resources": ["dir"]},
    ],
)
def test_kustomization_that_does_more_than_list_files_needs_kustomize(content: dict[str, Any]) -> None:
    write({"kustomization.yaml": content, "a.yaml": config_map("a"), "dir/README": ""})
    assert "must be rendered with kubectl, which was not found" in errors(load())["kustomization.yaml"]


@pytest.mark.usefixtures("without_kustomize")
def test_files_that_no_build_includes_are_read_as_they_are() -> None:
    write(BASE | {"base/more/b.yaml": config_map("b"), "c.yaml": config_map("c"), "d.yaml": config_map("d")})
    write({"part/kustomization.yaml": COMPONENT | {"resources": ["../c.yaml"], "patches": [{"path": "p.yaml"}]}})
    write({"part/p.yaml": config_map("p")})
    assert {it.file: it.origin for it in objects()} == {
        "base/a.yaml": Origin("base", Overlay("base")),
        "base/more/b.yaml": Origin(overlay=Overlay("base/more", is_left_out=True)),
        "c.yaml": PLAIN,
        "d.yaml": PLAIN,
    }
    assert skipped(load()) == dict.fromkeys(("part/kustomization.yaml", "part/p.yaml"), "not part of any build")
    assert objects("base", "base/more/b.yaml")[0].origin == PLAIN


@pytest.mark.usefixtures("without_kustomize")
@pytest.mark.parametrize(
    ("name", "content", "is_patch"),
    [
        ("patches/a.yaml", config_map("b"), True),
        ("size_patch.yaml", config_map("b"), True),
        ("dispatch.yaml", config_map("b"), False),
        ("b.yaml", config_map("b") | {"$patch": "delete"}, True),
        ("b.yaml", obj("Service", "a", spec={"type": "A"}), False),
        ("b.yaml", stream(config_map("a") | {"$patch": "delete"}, config_map("b")), False),
        ("b.yaml", "kind: [", False),
    ],
)
def test_unused_patch_is_skipped(name: str, content: object, *, is_patch: bool) -> None:
    write({"patch/kustomization.yaml": {"resources": ["a.yaml"]}, f"patch/{name}": content})
    write({"patch/a.yaml": obj("Service", "a", spec={"type": "B", "ports": []})})
    assert skipped(load()) == ({f"patch/{name}": "patch that no kustomization uses"} if is_patch else {})


@needs_kustomize
@pytest.mark.parametrize(
    "reference",
    [
        {"resources": ["git@example.com:a/b"]},
        {"Resources": ["https://example.com/a?b=c"]},
        {"bases": ["git::example.com/a"]},
        {"components": ["../remote"]},
        {"helmCharts": [{"repo": "oci://example.com"}]},
        {"patches": [{"path": "HTTPS://example.com/a"}]},
        {"secretGenerator": [{"envs": ["https://example.com/a"]}]},
        {"transformers": ["../plugin.yaml"]},
        {"generators": ['{"files": ["https://example.com/a"]}']},
    ],
)
def test_remote_reference_needs_permission(reference: dict[str, Any], monkeypatch: pytest.MonkeyPatch) -> None:
    write({"prod/kustomization.yaml": reference, "plugin.yaml": {"path": "https://example.com/a"}})
    write({"remote/kustomization.yaml": COMPONENT | {"resources": ["https://example.com/a"]}})
    manifests = load("prod")
    assert manifests.inputs == []
    assert {warning.file for warning in manifests.warnings} == {"prod/kustomization.yaml"}
    assert all("use --allow-remote" in warning.message for warning in manifests.warnings)
    monkeypatch.setenv("PATH", "")  # Nothing must be downloaded here.
    monkeypatch.setattr(sources, "download", lambda _: b"")
    assert "not downloaded" not in "".join(unrendered(load("prod", allow_remote=True)))


@pytest.mark.usefixtures("without_kustomize")
def test_url_in_an_annotation_is_no_reference() -> None:
    write({"kustomization.yaml": {"commonAnnotations": {"repo": "https://example.com"}}})
    assert load().warnings == []


@pytest.mark.usefixtures("without_kustomize")
def test_local_parts_of_a_remote_kustomization_are_checked() -> None:
    write(BASE | {"prod/kustomization.yaml": {"resources": ["../base", "b.yaml", "https://example.com/a"]}})
    write({"prod/b.yaml": config_map("b")})
    assert names() == ["a", "b"]


@needs_links
@pytest.mark.parametrize(
    ("reference", "message"),
    [
        ({"resources": ["../token"]}, "leads out of the checkout"),
        ({"secretGenerator": [{"files": ["key=../token"]}]}, "leads out of the checkout"),
        ({"resources": ["pipe"]}, "not a regular file"),
    ],
)
def test_unsafe_reference_is_an_error(reference: dict[str, Any], message: str) -> None:
    import os

    write({"kustomization.yaml": reference})
    commit()
    os.mkfifo("pipe")
    assert message in errors(load())["kustomization.yaml"]


def test_flux_kustomization_with_the_file_name_of_a_kustomization_is_a_manifest() -> None:
    write({"kustomization.yaml": obj("Kustomization", "a", "kustomize.toolkit.fluxcd.io/v1", spec={})})
    assert names() == ["a"]


@needs_links
def test_kustomize_is_preferred_to_kubectl(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write(BASE | {"../bin/kustomize": '#!/bin/sh\necho "$1" >&2; exit 1'})
    Path("../bin/kustomize").chmod(0o700)
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))
    assert errors(load())["base/kustomization.yaml"].startswith("'kustomize build' failed: build")


def json_patch(path: str, value: object) -> dict[str, Any]:
    return {
        "target": {"version": "v1", "kind": "ConfigMap", "name": "a"},
        "patch": json.dumps([{"op": "add", "path": path, "value": value}]),
    }


@needs_kustomize
def test_origin_annotation_does_not_make_a_patch_succeed() -> None:
    write({"a.yaml": config_map("a")})
    write(
        {
            "kustomization.yaml": {
                "resources": ["a.yaml"],
                "patchesJson6902": [json_patch("/metadata/annotations/a", "b")],
            }
        }
    )
    assert "doc is missing path" in errors(load())["kustomization.yaml"]


@needs_kustomize
def test_object_keeps_its_place_if_a_patch_replaces_its_annotations() -> None:
    write({f"{name}.yaml": stream(config_map(name)) for name in "ab"})
    write(
        {
            "kustomization.yaml": {
                "resources": ["a.yaml", "b.yaml"],
                "patches": [json_patch("/metadata/annotations", {"a": "b"})],
            }
        }
    )
    assert places() == {"a": "a.yaml:3", "b": "b.yaml:3"}


@needs_kustomize
def test_local_parts_of_a_remote_kustomization_go_through_kustomize() -> None:
    write({"kustomization.yaml": {"resources": ["a.yaml", "https://example.com/a"], "namePrefix": "x"}})
    write({"a.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {mode: Off}"})
    assert [(document.value["metadata"]["name"], document.value["data"]) for document in objects()] == [
        ("xa", {"mode": "Off"})
    ]
    write({"kustomization.yaml": {"resources": ["gone.yaml", "https://example.com/a"]}})
    assert "gone.yaml" in errors(load())["kustomization.yaml"]


@needs_kustomize
@needs_helm
def test_helm_charts_are_inflated_outside_the_checkout(repository: Repository) -> None:
    entry = {"name": "c", "repo": f"http://{repository.address}", "version": "1.0.0", "releaseName": "web"}
    write({"kustomization.yaml": {"helmCharts": [entry], "resources": ["a.yaml"]}, "a.yaml": config_map("a")})
    assert (names(), repository.requests) == (["a"], [])
    assert names(allow_remote=True) == ["a", "web"]
    assert sorted(map(str, Path().iterdir())) == ["a.yaml", "kustomization.yaml"]


@pytest.mark.parametrize("entry", [{"name": "c", "version": "/1"}, {"name": "../../c"}])
def test_helm_charts_cannot_leave_their_directory(entry: dict[str, str]) -> None:
    write({"kustomization.yaml": {"helmCharts": [entry]}})
    assert "not a valid name" in errors(load())["kustomization.yaml"]


@needs_kustomize
def test_path_that_exists_only_relative_to_the_copy_is_not_read(tmp_path: Path) -> None:
    generator = {"name": "a", "files": [f"key=../..{tmp_path}/token"]}
    write({"kustomization.yaml": {"configMapGenerator": [generator]}})
    commit()
    manifests = load(kustomize_option=("--load-restrictor=LoadRestrictionsNone",))
    assert "leads out of the checkout" in errors(manifests)["kustomization.yaml"]


@needs_kustomize
@needs_links
def test_base_behind_a_link_is_built() -> None:
    write(BASE | {"base/kustomization.yaml": {"resources": ["a.yaml"]}})
    write({"prod/kustomization.yaml": {"resources": ["shared"], "namePrefix": "x"}})
    Path("prod/shared").symlink_to("../base")
    assert places("prod") == {"xa": "prod/shared/a.yaml:1"}


@needs_kustomize
@needs_helm
@pytest.mark.parametrize(
    "changes",
    [
        {"helmCharts": [{"name": "c", "ReleaseName": "--output-dir=../../../../../../../../..{outside}"}]},
        {"HelmChartInflationGenerator": [{"chartName": "c", "releaseName": "--output-dir={outside}"}]},
        {"generators": ["generator.yaml"]},
        {"helmCharts": [{"name": "c", "releaseName": "--output-dir={outside}"}]},
    ],
)
def test_no_other_spelling_passes_a_flag_to_helm(changes: dict[str, Any], tmp_path: Path) -> None:
    generator = obj("HelmChartInflationGenerator", "a", "builtin") | {
        "name": "c",
        "releaseName": "--output-dir={outside}",
    }
    content = {"helmCharts": [{"name": "c", "releaseName": "web"}]} | changes
    for name, value in (("kustomization.yaml", content), ("generator.yaml", generator)):
        write({name: json.dumps(value).replace("{outside}", str(tmp_path / "written"))})
    write(chart("charts/c"))
    assert "--output-dir" in errors(load())["kustomization.yaml"]
    assert not (tmp_path / "written").exists()


@needs_kustomize
@needs_helm
def test_generators_can_have_different_charts_of_one_name() -> None:
    for home in "ab":
        write({f"{home}.yaml": obj("HelmChartInflationGenerator", home, "builtin") | {"name": "c", "chartHome": home}})
        write(chart(f"{home}/c", json.dumps(config_map(home), indent=1)))
    write({"kustomization.yaml": {"generators": ["a.yaml", "b.yaml"]}})
    assert names("kustomization.yaml", kustomize_option=("--enable-helm",)) == ["a", "b"]


def test_field_that_go_folds_to_a_known_name_is_checked_too() -> None:
    write({"kustomization.yaml": {"configMapGenerator": [{"name": "a", "file\u017f": ["../token"]}]}})
    commit()
    assert "leads out of the checkout" in errors(load())["kustomization.yaml"]


@needs_kustomize
def test_built_plugin_settings_cannot_read_any_file(tmp_path: Path) -> None:
    generator = obj("ConfigMapGenerator", "a", "builtin") | {"files": [str(tmp_path / "token")]}
    write({"k/kustomization.yaml": {"generators": ["g"]}, "k/g/kustomization.yaml": {"resources": ["a.yaml"]}})
    write({"k/g/a.yaml": generator, "flux.yaml": flux("k")})
    manifests = load()
    assert "s3cret" not in repr(manifests.inputs)
    assert "outside the working directory" in errors(manifests)["k/kustomization.yaml"]


@needs_kustomize
@pytest.mark.parametrize(
    ("files", "is_error"),
    [({"p.yaml": config_map("remote")}, False), ({}, True), ({"p.yaml": config_map("a"), "a.yaml": "a: b: c"}, True)],
)
def test_remote_resource_explains_only_a_missing_object(files: dict[str, Any], *, is_error: bool) -> None:
    write({"kustomization.yaml": {"resources": ["a.yaml", "https://example.com/a"], "patches": [{"path": "p.yaml"}]}})
    write({"a.yaml": config_map("a")} | files)
    assert bool(errors(load())) is is_error


@needs_kustomize
@needs_links
def test_references_of_a_linked_base_are_relative_to_its_real_place() -> None:
    write({"lib/base/kustomization.yaml": {"resources": ["../common"]}, "lib/common/a.yaml": config_map("a")})
    write({"lib/common/kustomization.yaml": {"resources": ["a.yaml"]}})
    write({"prod/kustomization.yaml": {"resources": ["shared"], "namePrefix": "x"}})
    Path("prod/shared").symlink_to("../lib/base")
    assert names("prod") == ["xa"]


@needs_kustomize
@needs_links
def test_link_out_of_a_kustomization_needs_the_flag_as_in_a_direct_build() -> None:
    write({"a.conf": "a", "k/kustomization.yaml": {"configMapGenerator": [{"name": "a", "files": ["b.conf"]}]}})
    Path("k/b.conf").symlink_to("../a.conf")
    assert errors(load())["k/kustomization.yaml"].startswith("security; the link 'b.conf' leads")
    (document,) = objects(kustomize_option=("--load-restrictor=LoadRestrictionsNone",))
    assert document.value["data"] == {"b.conf": "a"}


@needs_kustomize
def test_paths_in_the_settings_of_a_plugin_are_relative_to_the_kustomization() -> None:
    write({"kustomization.yaml": {"resources": ["a.yaml"], "transformers": ["t/t.yaml"]}, "a.yaml": config_map("a")})
    write({"t/t.yaml": obj("PatchTransformer", "t", "builtin") | {"path": "p.yaml"}, "p.yaml": config_map("a", b="c")})
    assert [document.value["data"] for document in objects()] == [{"b": "c"}]


@needs_kustomize
def test_no_option_is_suggested_for_a_missing_file() -> None:
    write({"kustomization.yaml": {"resources": ["vendor/base"]}})
    (message,) = errors(load()).values()
    assert ("vendor/base" in message, "--kustomize-option" in message) == (True, False)
