"""Installing the manifests of ``crdkit ui``, at its start and when they have changed."""

from __future__ import annotations

from typing import Any

import pytest

from crdkit.checkers.manifests.documents import Input
from crdkit.checkers.manifests.origin import Tool
from crdkit.console.installation import Installation
from crdkit.testing import Server
from crdkit.testing.server import backend_of
from tests.support.checkers.crontabs import crontab, make_crd, schema, version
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
    assert (stored["spec"]["replicas"], stored["metadata"]["finalizers"]) == (2, ["a.b/c"])
    assert apiserver.get("ConfigMap", "a")["data"] == {"a": "changed"}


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
