"""Installing the manifests of ``crdkit ui``, at its start and when they have changed."""

import json
from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse.documents import Input, parse
from crdkit.checkers.manifests.parse.origin import Tool
from crdkit.checkers.report.progress import NO_PROGRESS
from crdkit.console.installation import Installation
from crdkit.console.watched_files import WatchedFiles
from crdkit.testing import Server
from crdkit.testing.server import backend_of
from tests.support.checkers.crontabs import SPEC, crontab, make_crd, schema, version
from tests.support.checkers.hooks import ACCOUNT, JOB, SECRET, hook
from tests.support.checkers.manifests import placed
from tests.support.checkers.repository import config_map

pytestmark = pytest.mark.slow


class Files:
    """Installs manifests in a test server as ``crdkit ui`` does."""

    def __init__(self, server: Server) -> None:
        self._backend = backend_of(server)
        self._installation = Installation(self._backend.server.registry, None)

    def save(self, inputs: list[Input]) -> list[str]:
        self._backend.run(self._installation.update(inputs))
        return [finding.text for finding in self._installation.report.findings]


def chart(*manifests: Any) -> list[Input]:
    return placed("c", *manifests, tool=Tool.CHART)


def test_only_changes_and_problems_are_applied_again(apiserver: Server) -> None:
    files = Files(apiserver)
    values = [make_crd(), crontab(replicas=2), config_map("a", a="b"), config_map("B")]
    assert len(files.save(placed("a.yaml", *values))) == 1
    apiserver.patch("CronTab", "a", {"metadata": {"finalizers": ["a.b/c"]}, "spec": {"replicas": 5}})
    apiserver.patch("ConfigMap", "a", {"data": {"a": "changed"}})
    assert len(files.save(placed("a.yaml", *values))) == 1
    assert apiserver.get("CronTab", "a")["spec"]["replicas"] == 5
    files.save(placed("a.yaml", make_crd(version(openapi=schema(description="new"))), *values[1:]))
    stored = apiserver.get("CronTab", "a")
    assert (stored["spec"]["replicas"], stored["metadata"]["finalizers"]) == (5, ["a.b/c"])
    assert apiserver.get("ConfigMap", "a")["data"] == {"a": "changed"}


def test_an_object_with_a_warning_is_sent_again_only_for_a_field_that_its_crd_has_gained(apiserver: Server) -> None:
    files = Files(apiserver)
    obj = crontab(replicas=2, zone="a")
    warnings = files.save(placed("a.yaml", make_crd(), obj))
    apiserver.patch("CronTab", "a", {"spec": {"replicas": 5}})
    assert files.save(placed("a.yaml", make_crd(version(openapi=schema(description="new"))), obj)) == warnings != []
    assert apiserver.get("CronTab", "a")["spec"]["replicas"] == 5
    spec = SPEC | {"properties": SPEC["properties"] | {"zone": {"type": "string"}}}
    assert files.save(placed("a.yaml", make_crd(version(openapi=schema(spec))), obj)) == []
    assert apiserver.get("CronTab", "a")["spec"]["zone"] == "a"


def test_objects_survive_a_mistake_in_their_file(apiserver: Server) -> None:
    files = Files(apiserver)
    valid = placed("a.yaml", make_crd(), crontab(replicas=2))
    files.save(valid)
    apiserver.patch("CronTab", "a", {"spec": {"replicas": 5}})
    invalid = placed("a.yaml", make_crd(scope="Wrong"), crontab(replicas=2))
    typos = [
        {"kind": "CustomResourceDefinitio"},
        {"apiVersion": "apiextension.k8s.io/v1"},
        {"metadata": {"nme": "crontabs.example.com"}},
        {"metadata": {"name": "crontab.example.com"}},
    ]
    misspelled = [placed("a.yaml", make_crd() | typo, crontab(replicas=2)) for typo in typos]
    duplicated = valid + placed("b.yaml", make_crd(scope="Cluster"))
    for mistake in (list(parse(b"a: [", "a.yaml")), invalid, duplicated, *misspelled):
        assert files.save(mistake) != []
        assert files.save(valid) == []
        assert apiserver.get("CronTab", "a")["spec"]["replicas"] == 5


def test_a_crd_that_did_not_come_from_the_files_is_never_deleted(apiserver: Server) -> None:
    apiserver.apply(make_crd())
    uid = apiserver.get("CustomResourceDefinition", "crontabs.example.com")["metadata"]["uid"]
    files = Files(apiserver)
    assert files.save(placed("a.yaml", make_crd())) == []
    assert "field is immutable" in files.save(placed("a.yaml", make_crd(scope="Cluster")))[0]
    files.save([])
    assert apiserver.get("CustomResourceDefinition", "crontabs.example.com")["metadata"]["uid"] == uid


@pytest.mark.parametrize("later", [[], [make_crd(scope="Cluster")]], ids=["removed", "replaced"])
def test_the_custom_resources_of_others_are_never_deleted(apiserver: Server, later: list[Any]) -> None:
    files = Files(apiserver)
    files.save(placed("a.yaml", make_crd(), crontab("own"), crontab("recreated")))
    apiserver.delete("CronTab", "recreated")
    for name in ("adopted", "recreated"):
        apiserver.apply(crontab(name))
    files.save(placed("a.yaml", make_crd(), crontab("adopted")))
    for name, others in (("adopted", "CronTab default/adopted, "), ("recreated", "")):
        problem = files.save(placed("a.yaml", *later))[0]
        assert problem.endswith(f"did not come from the files: {others}CronTab default/recreated")
        apiserver.delete("CronTab", name)
    assert files.save(placed("a.yaml", *later)) == []
    assert [crd["spec"]["scope"] for crd in apiserver.list("CustomResourceDefinition")] == ["Cluster"] * len(later)


def test_a_file_is_not_read_while_an_editor_saves_it(tmp_path: Path) -> None:
    (path := tmp_path / "a.yaml").write_text(json.dumps(make_crd()))
    files = WatchedFiles([str(tmp_path)], ReadOptions(), NO_PROGRESS)
    path.write_text("")
    assert not files.refresh()
    path.write_text(json.dumps(make_crd(scope="Cluster")))
    assert [files.refresh() for _ in range(3)] == [False, True, False]


def test_a_hook_that_needs_a_later_object_is_reported_until_it_is_fixed(apiserver: Server) -> None:
    files = Files(apiserver)
    for _ in ("start", "save"):
        (error,) = files.save(chart(ACCOUNT, hook(JOB)))
        assert "hook needs ServiceAccount shop, which does not exist yet" in error
    assert files.save(chart(ACCOUNT, hook(JOB, "post-install"))) == []


def test_hooks_run_again_only_if_one_has_changed(apiserver: Server) -> None:
    files = Files(apiserver)
    hooks = [hook(ACCOUNT, weight=-1, policy="hook-succeeded"), hook(JOB)]
    uids = []
    for manifests in (hooks, [*hooks, SECRET], [*hooks, hook(SECRET)]):
        assert files.save(chart(*manifests)) == []
        assert [account["metadata"]["name"] for account in apiserver.list("ServiceAccount")] == ["default"]
        uids.append(apiserver.get("Job", "prepare")["metadata"]["uid"])
    assert uids[0] == uids[1] != uids[2]


def test_a_crd_that_serves_no_version_is_removed_although_it_has_objects(apiserver: Server) -> None:
    files = Files(apiserver)
    files.save(placed("a.yaml", make_crd(), crontab(replicas=2)))
    files.save(placed("a.yaml", make_crd(version(served=False))))
    assert files.save(placed("a.yaml", config_map("a"))) == []
    assert apiserver.list("CustomResourceDefinition") == []
