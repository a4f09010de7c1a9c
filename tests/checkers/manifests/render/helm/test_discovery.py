"""Rendering Helm charts."""

import shutil
from pathlib import Path
from types import SimpleNamespace

import pytest

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.manifests import loading
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse.documents import NoInput
from crdkit.checkers.manifests.parse.origin import Origin, Overlay, Tool
from tests.support.checkers.crontabs import make_crd
from tests.support.checkers.repository import (
    commit,
    config_map,
    errors,
    load,
    names,
    needs_links,
    objects,
    skipped,
    stream,
    unrendered,
    write,
)
from tests.support.programs import needs_helm

pytestmark = pytest.mark.slow

METADATA = {"apiVersion": "v2", "name": "shop", "version": "1.0.0"}


def template(name: str) -> str:
    return f"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {name}\n"


def chart(name: str = "a", **metadata: object) -> None:
    write({"chart/Chart.yaml": METADATA | metadata, "chart/templates/a.yaml": template(name)})


@needs_helm
def test_objects_are_attributed_to_their_templates() -> None:
    chart("${N}")
    write({"chart/crds/b.yaml": stream(config_map("b"), config_map("c")), "chart/templates/none.yaml": "{{/* */}}"})
    write({"chart/charts/db/Chart.yaml": METADATA | {"name": "db"}, "chart/charts/db/templates/d.yaml": template("d")})
    write({"chart/values.yaml": {}, "chart/extra.yaml": template("{{ .Values.a }}")})
    manifests = load(substitute=("N=a",))
    assert {it.value["metadata"]["name"]: (file, it.line()) for file, it in manifests.inputs} == {
        "${N}": ("chart/templates/a.yaml", 1),
        "b": ("chart/crds/b.yaml", 1),
        "c": ("chart/crds/b.yaml", 1),
        "d": ("chart/charts/db/templates/d.yaml", 1),
    }
    origin = Origin("chart", Overlay("chart"), Tool.CHART, chart="shop")
    assert ({it.origin for _, it in manifests.inputs}, manifests.depends_on_version) == ({origin}, True)
    assert skipped(manifests) == {
        "chart/templates/none.yaml": "not known to render with these values",
        "chart/charts/db/Chart.yaml": "not a template of its chart",
        "chart/extra.yaml": "not a template of its chart",
    }


@needs_helm
def test_each_combination_of_value_files_is_an_overlay() -> None:
    chart("{{ .Values.a }}{{ .Values.b }}")
    write({"chart/ci/1.yaml": {"a": "p", "b": "lost"}, "chart/ci/2.yaml": {"a": "q"}, "env/prod.yaml": {"b": "r"}})
    write({"other/Chart.yaml": METADATA, "other/templates/a.yaml": template("other")})
    found = objects(helm_values=("ci/*.yaml,env/prod.yaml",))
    assert [(it.value["metadata"]["name"], it.origin.label, it.origin.overlay) for it in found] == [
        ("pr", "chart with ci/1.yaml, env/prod.yaml", Overlay("chart", "ci/1.yaml, env/prod.yaml")),
        ("qr", "chart with ci/2.yaml, env/prod.yaml", Overlay("chart", "ci/2.yaml, env/prod.yaml")),
        ("other", "other", Overlay("other")),
    ]


def test_value_files_must_exist_if_there_is_a_chart() -> None:
    assert load(helm_values=("gone.yaml",)).inputs == []
    chart()
    with pytest.raises(NoInput, match=r"--helm-values gone\.yaml matches no file"):
        load(helm_values=("gone.yaml",))


@needs_helm
def test_chart_sees_the_version_and_the_apis_of_the_cluster() -> None:
    apis = ("example.com/v1/CronTab", "example.com/v1", "given.example/v1/A", "apps/v1/Deployment", "absent.example/v1")
    chart(
        "v{{ .Capabilities.KubeVersion.Minor }}"
        + "".join(f'-{{{{ .Capabilities.APIVersions.Has "{it}" }}}}' for it in apis)
    )
    write({"crd.yaml": make_crd()})
    options = ReadOptions(kube=KubeVersion.parse("1.33"))
    manifests = loading.load(
        ["."], options, crds=SimpleNamespace(apis=lambda groups: [f"{it}/v1/A" for it in groups - {"absent.example"}])
    )
    assert manifests.inputs[-1].document.value["metadata"]["name"] == "v33-true-true-true-true-false"


@needs_helm
@pytest.mark.parametrize("legacy", [False, True])
def test_only_missing_dependencies_are_left_out(*, legacy: bool) -> None:
    dependencies = {"dependencies": [{"name": name, "version": "1.0.0"} for name in ("db", "cache")]}
    chart(**({"apiVersion": "v1"} if legacy else dependencies))
    write({"chart/requirements.yaml": dependencies} if legacy else {})
    write({"chart/charts/x/Chart.yaml": METADATA | {"name": "db"}, "chart/charts/x/templates/b.yaml": template("b")})
    manifests = load()
    assert [warning.file for warning in manifests.warnings] == ["chart/Chart.yaml"]
    assert unrendered(manifests) == [
        "not supported: the dependency cache is not in a Helm or OCI repository: rendered without it"
    ]
    assert sorted(it.value["metadata"]["name"] for _, it in manifests.inputs) == ["a", "b"]


@needs_helm
@pytest.mark.parametrize(
    ("archive", "is_missing"), [("db-1.0.0.tgz", False), ("db-v1.tgz", False), ("db-ha-1.0.0.tgz", True)]
)
def test_dependency_may_be_an_archive(archive: str, *, is_missing: bool) -> None:
    chart(dependencies=[{"name": "db"}])
    write({"db/Chart.yaml": METADATA | {"name": "other" if is_missing else "db"}, "chart/charts/README": ""})
    shutil.move(shutil.make_archive("db", "gztar", base_dir="db"), f"chart/charts/{archive}")
    Path("chart/charts/README").unlink()
    assert bool(load("chart").warnings) == is_missing


def test_library_chart_is_skipped_but_not_what_lies_beside_it() -> None:
    chart(type="library")
    write(
        {"chart/examples/b.yaml": config_map("b"), "chart/k/kustomization.yaml": {"resources": ["../examples/b.yaml"]}}
    )
    write({"chart/tests/Chart.yaml": METADATA | {"type": "library"}})
    assert skipped(load(exclude=("k",))) == {"chart/k": "excluded"} | dict.fromkeys(
        ("chart/Chart.yaml", "chart/templates/a.yaml", "chart/tests/Chart.yaml"), "library chart"
    )
    assert names(exclude=("k",)) == ["b"]


@needs_helm
def test_excluded_template_is_not_checked() -> None:
    chart()
    write({"chart/templates/tests/b.yaml": template("b")})
    assert names(exclude=("tests",)) == ["a"]


@needs_helm
def test_malformed_output_is_an_error() -> None:
    write({"chart/Chart.yaml": METADATA, "chart/crds/a.yaml": "a: ["})
    assert "of the output of 'helm template'" in errors(load())["chart/Chart.yaml"]


@needs_helm
def test_chart_cannot_use_the_network() -> None:
    chart()
    write({"chart/values.schema.json": {"$ref": "https://schemas.example.com/a.json"}})
    manifests = load()
    assert unrendered(manifests) == ["not downloaded: the schema https://schemas.example.com/a.json"]
    assert manifests.inputs
    assert not errors(manifests)


@needs_helm
def test_value_that_looks_like_a_blocked_download_is_an_error() -> None:
    chart()
    schema = {"properties": {"listen": {"pattern": ":[1-9]"}}}
    write({"chart/values.schema.json": schema, "chart/values.yaml": "listen: 127.0.0.1:0"})
    assert "listen" in errors(load())["chart/Chart.yaml"]


@needs_helm
def test_schema_that_refers_to_a_missing_file_is_an_error() -> None:
    chart()
    write({"chart/values.schema.json": {"$ref": "missing.json"}})
    assert "missing.json" in errors(load())["chart/Chart.yaml"]


@needs_links
@pytest.mark.parametrize("link", ["chart/file", "shared/file", "values"])
def test_link_that_leaves_the_checkout_is_an_error(link: str, tmp_path: Path) -> None:
    chart()
    write({"shared/README": "", "chart/values.yaml": {}})
    Path("chart/shared").symlink_to("../shared")
    Path(link).symlink_to(tmp_path / "token")
    commit()
    manifests = load("chart", helm_values=("values*", "../values") if link == "values" else ())
    assert "leads out of the checkout" in errors(manifests)["chart/Chart.yaml"]
