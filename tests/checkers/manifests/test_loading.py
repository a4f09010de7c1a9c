"""Combining sources and renderers, and accounting for every file."""

import io

import pytest

from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import NoInput
from crdkit.checkers.manifests.parse.origin import Origin, Overlay
from crdkit.checkers.manifests.render.result import Manifests
from crdkit.checkers.report.findings import Report
from crdkit.checkers.report.unchecked import Reason, Unchecked
from tests.support.checkers.repository import commit, config_map, load, names, objects, skipped, stream, write
from tests.support.programs import needs_helm, needs_kustomize


@needs_helm
@needs_kustomize
def test_a_chart_that_kustomize_renders_depends_on_the_kubernetes_version() -> None:
    write({"kustomization.yaml": {"helmCharts": [{"name": "a", "releaseName": "a"}]}})
    write({"charts/a/Chart.yaml": {"apiVersion": "v2", "name": "a", "version": "1.0.0"}})
    write({"charts/a/templates/a.yaml": config_map("a")})
    assert load("kustomization.yaml").depends_on_version


@needs_kustomize
def test_file_that_a_renderer_reads_is_used_even_if_it_is_not_yaml() -> None:
    write(
        {"kustomization.yaml": {"configMapGenerator": [{"name": "a", "envs": [".env"]}]}, ".env": "a=b", "README": ""}
    )
    manifests = load()
    assert (manifests.used, skipped(manifests)) == ([".env", "kustomization.yaml"], {"README": "not YAML or JSON"})


def test_standard_input_is_read_with_files(monkeypatch: pytest.MonkeyPatch) -> None:
    write({"a.yaml": config_map("a")})
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(stream(config_map("b"), {"a": 1}).encode())))
    assert [file for file, _ in load("-", "a.yaml", "./a.yaml").inputs] == ["<stdin>", "<stdin>", "a.yaml"]


def test_large_file_keeps_its_lines_in_several_processes() -> None:
    write({"a.yaml": stream(*(config_map(f"a{number}", text="a" * 40_000) for number in range(6)))})
    assert [it.line() for it in objects(jobs=2)] == [3, 6, 9, 12, 15, 18]


def test_distinct_drops_only_copies_from_other_overlays(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "")
    for name, values in (("a", "11"), ("b", "1"), ("c", "2")):
        labelled = [
            config_map("a", key=value) | {"metadata": {"name": "a", "labels": {"in": name}}} for value in values
        ]
        write({f"{name}/kustomization.yaml": {"resources": ["a.yaml"]}, f"{name}/a.yaml": stream(*labelled)})
    assert [file for file, _ in load().distinct()] == ["a/a.yaml", "a/a.yaml", "c/a.yaml"]


def test_report_gets_the_files_and_warnings() -> None:
    report = Report()
    empty = Unchecked(Reason.NO_OBJECTS, "empty")
    Manifests([], ["a"], {"a": empty, "b": empty}, notes=[("a", "incomplete")]).add_to(report)
    assert (report.files, [(it.file, it.severity, it.message) for it in report.findings]) == (
        {"a": None, "b": empty},
        [("a", "warning", "incomplete")],
    )


@needs_kustomize
def test_revision_has_the_names_of_git_and_the_overlays_of_the_working_tree(monkeypatch: pytest.MonkeyPatch) -> None:
    write(
        {
            "app/prod/kustomization.yaml": {"resources": ["../base"]},
            "app/prod/README": "",
            "app/prod/bad.yaml": "kind: [",
        }
    )
    write({"app/base/kustomization.yaml": {"resources": ["a.yaml"]}, "app/base/a.yaml": config_map("old")})
    write({"app/prod/remote/kustomization.yaml": {"resources": ["https://example.com/a"]}})
    commit()
    write({"app/base/a.yaml": config_map("new")})
    monkeypatch.chdir("app")
    manifests = load("old:./prod")
    (document,) = documents.objects(manifests.inputs)
    assert (document.value["metadata"]["name"], document.file) == ("old", "old:app/base/a.yaml")
    assert document.origin == Origin("old:./prod", Overlay("prod"))
    assert manifests.used == [
        "old:./prod/bad.yaml",
        "old:./prod/kustomization.yaml",
        "old:./prod/remote/kustomization.yaml",
    ]
    assert list(skipped(manifests)) == ["old:./prod/README"]
    assert [warning.file for warning in manifests.warnings] == [
        "old:./prod/bad.yaml",
        "old:./prod/remote/kustomization.yaml",
    ]
    assert names("old:app/base", "base") == ["new", "old"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("path", "message"),
    [("gone", "gone does not exist"), ("old:gone", "neither a file nor"), ("new:.", "git cannot look it up")],
)
def test_missing_source_is_rejected(path: str, message: str) -> None:
    write({"a.yaml": config_map("a")})
    commit()
    with pytest.raises(NoInput, match=message):
        load(path)
