"""The diff command on shared types, charts and kustomizations."""

import json
from pathlib import Path

import pytest

from tests.support.checkers.repository import commit, write
from tests.support.checkers.widgets import integer, manifest, string, struct, version
from tests.support.cli.diff import run
from tests.support.programs import needs_helm

pytestmark = pytest.mark.slow

CHART = {"apiVersion": "v2", "name": "chart", "version": "1.0.0"}
OLD = manifest(version(struct({"a": integer()})))
NEW = manifest(version(struct({"a": integer(), "b": integer()})))
SKIPPED = "helm upgrade skips the chart's crds/ directory"


@pytest.fixture(autouse=True)
def directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def release(name, url, users=("x", "y")):
    """Write two CRDs that use one type in the fields ``users``, and have one other field with the same schema."""
    spec = struct(dict.fromkeys(users, struct({"oauth": struct({"url": url})})) | {"other": url})
    write({f"{name}/{plural}.yaml": manifest(version(spec), plural=plural) for plural in ("widgets", "gadgets")})


@pytest.fixture
def shared_type():
    release("old", string())
    release("new", string(pattern="^http"))


@pytest.mark.usefixtures("shared_type")
@pytest.mark.parametrize(
    ("output", "mark", "count"),
    [
        ("text", "\n  breaking ", 1),
        ("text", "# Accepted before", 1),
        ("markdown", "- **breaking**", 1),
        ("github", "::error ", 1),
        ("sarif", '"ruleId"', 1),
        ("json", '"outcome"', 1),
        ("junit", "<failure ", 2),
    ],
)
def test_same_change_in_several_fields_is_one_entry_with_its_places(output, mark, count):
    report = run(f"diff old new -o {output}").stdout
    assert report.count(mark) == count
    assert all(text in report for text in ("spec.x.oauth.url", "spec.y.oauth.url", "widgets", "gadgets"))


def places(options):
    entries = json.loads(run(f"diff old new -o json {options}").stdout)["changes"]
    return [([place["path"] for place in entry["places"]], list(entry["example"]["spec"])) for entry in entries]


@pytest.mark.usefixtures("shared_type")
def test_ignored_place_is_left_out_of_the_entry_and_its_proof():
    assert places("--ignore-field spec.x --ignore-field spec.other") == [(["spec.y.oauth.url"] * 2, ["y"])]


@pytest.mark.usefixtures("shared_type")
@pytest.mark.parametrize("baseline", ["known.json", "report.json"])
def test_baseline_does_not_hide_a_new_place(baseline):
    Path("report.json").write_text(run("diff old new -o json").stdout)
    run("diff old new --write-baseline known.json")
    assert places(f"--baseline {baseline}") == []
    release("old", string(), "xyz")
    release("new", string(pattern="^http"), "xyz")
    assert places(f"--baseline {baseline}") == [(["spec.z.oauth.url"] * 2, ["z"])]


@pytest.mark.parametrize(
    "restrict",
    [
        lambda names: string(pattern=f"^({'long|' * 30}{'|'.join(names)})$"),
        lambda names: string(anyOf=[{"enum": [name]} for name in names]),
    ],
)
def test_changes_differ_in_what_their_messages_leave_out(restrict):
    for name, first, second in (("old", "abc", "abc"), ("new", "ab", "ac")):
        write(
            {
                name: manifest(
                    version(struct({"x": struct({"a": restrict(first)}), "y": struct({"a": restrict(second)})}))
                )
            }
        )
    assert len(places("")) == 2
    run("diff old new --write-baseline known.json")
    write({"new": manifest(version(struct({"x": struct({"a": restrict("a")}), "y": struct({"a": restrict("ac")})})))})
    assert [paths for paths, _ in places("--baseline known.json")] == [["spec.x.a"]]


def test_ignored_field_does_not_hide_a_failure_of_the_whole_object():
    other = version(struct({"b": integer()}), "v2")
    for name, added in (("old", {}), ("new", {"a": integer(default=1)})):
        write({name: manifest(version(struct({"b": integer()} | added)), other)})
    result = run("diff old new --ignore-field spec.a")
    assert result.exit_code == 1
    assert result.stdout.endswith("1 breaking, 0 review, 0 compatible (2 ignored)\n")


@pytest.mark.parametrize(
    "arguments",
    [
        pytest.param("HEAD chart", marks=needs_helm),
        "HEAD chart/crds",
        "HEAD chart/crds/widgets.yaml",
        "chart/crds HEAD:chart/crds",
        "chart/crds HEAD:./chart/crds",
    ],
)
def test_change_in_the_crds_of_a_chart_needs_review(arguments):
    write({"chart/Chart.yaml": CHART, "chart/crds/widgets.yaml": OLD})
    commit()
    assert SKIPPED not in run(f"diff {arguments}").stdout
    write({"chart/crds/widgets.yaml": NEW})
    assert f"review      {SKIPPED}, so existing installations keep the old CRD" in run(f"diff {arguments}").stdout


def test_crd_that_is_added_to_a_chart_needs_review():
    write({"old.yaml": OLD, "Chart.yaml": CHART, "crds/a.yaml": OLD, "crds/b.yaml": manifest(plural="gadgets")})
    assert run("diff old.yaml crds").stdout.count(f"{SKIPPED}, so existing installations do not get this CRD") == 1


@pytest.mark.parametrize(
    "files",
    [
        {"new/crds/a.yaml": NEW},
        pytest.param({"new/Chart.yaml": CHART, "new/templates/crds/a.yaml": NEW}, marks=needs_helm),
    ],
)
def test_other_directories_are_upgraded(files):
    write({"old.yaml": OLD, **files})
    assert run("diff old.yaml new --fail-on warning").exit_code == 0


@needs_helm
def test_chart_is_noticed_beside_another_copy_of_the_crd():
    write({"old.yaml": OLD, "new/a/crd.yaml": NEW, "new/b/Chart.yaml": CHART, "new/b/crds/crd.yaml": NEW})
    assert SKIPPED in run("diff old.yaml new").stdout


@needs_helm
@pytest.mark.parametrize(
    ("before", "after", "annotations", "expected"),
    [
        (["templates"], ["crds"], {}, "breaking    the CRD moved from the chart's templates to crds/"),
        (["templates"], ["crds"], {"helm.sh/resource-policy": "keep"}, "no changes"),
        (["crds"], ["templates"], {}, "review      the CRD moved from the chart's crds/ to its templates"),
        (["templates"], ["templates/crds"], {}, "no changes"),
        (["templates", "crds"], ["templates"], {}, "no changes"),
    ],
)
def test_crd_moves_within_a_chart(before, after, annotations, expected):
    crd = OLD | {"metadata": OLD["metadata"] | {"annotations": annotations}}
    for chart, directories in (("old", before), ("new", after)):
        write({f"{chart}/Chart.yaml": CHART, **{f"{chart}/{directory}/a.yaml": crd for directory in directories}})
    assert expected in run("diff old new").stdout


def test_unused_patches_are_not_mentioned():
    patch = {key: OLD[key] for key in ("apiVersion", "kind", "metadata")}
    write({"crd/kustomization.yaml": {"resources": ["a.yaml"]}, "crd/a.yaml": OLD, "crd/patches/b.yaml": patch})
    assert "patch that no kustomization uses" in run("cost crd").stderr
    assert run("diff crd crd").output == "1 CRD compared: no changes\n"


def test_a_rule_that_one_version_lacks_needs_review():
    strict = version(struct({"size": integer("self == oldSelf")}))
    write({"old.yaml": manifest(strict), "new.yaml": manifest(strict, version(struct({"size": integer()}), "v2"))})
    result = run("diff old.yaml new.yaml")
    assert result.exit_code == 0
    assert "spec.size: v2 lacks the rule `self == oldSelf` of v1" in result.output
    assert "# Accepted in v2, but in v1 rejected: spec.size" in result.output
    assert [run(f"diff {old}.yaml new.yaml --fail-on warning").exit_code for old in ("old", "new")] == [1, 0]
