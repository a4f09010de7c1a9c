"""`Server.apply` runs the hooks of charts, and loads no more than its input needs."""

import subprocess
import sys
from pathlib import Path

import pytest

from crdkit.testing import Rejected, Server
from tests.support.checkers.hooks import ACCOUNT, CART, CRD, JOB, SECRET, annotated, chart, hook, job, pod
from tests.support.checkers.repository import obj, write
from tests.support.programs import needs_helm

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def isolated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


@needs_helm
def test_a_hook_that_needs_a_later_object_is_rejected_and_nothing_is_applied(apiserver: Server) -> None:
    write(chart("c", ACCOUNT, SECRET, hook(JOB)))
    with pytest.raises(
        Rejected, match=r"all\.yaml:\d+: Job .*hook needs ServiceAccount shop, which does not exist yet"
    ):
        apiserver.apply("c")
    assert apiserver.list("Secret") == []


@needs_helm
def test_hooks_complete_and_are_deleted_in_the_given_namespace() -> None:
    write(
        chart(
            "c", SECRET, hook(job("kept"), "post-install"), hook(JOB, policy="hook-succeeded"), hook(ACCOUNT, weight=-1)
        )
    )
    with Server(simulate=True) as server:
        for _ in ("install", "again"):
            applied = server.apply(["c", obj("Namespace", "sky")], namespace="sky")
            assert [item["kind"] for item in applied] == ["Namespace", "ServiceAccount", "Job", "Secret", "Job"]
            (kept,) = server.list("Job", namespace="sky")
            assert (kept["metadata"]["uid"], kept["status"]["succeeded"]) == (applied[-1]["metadata"]["uid"], 1)


@needs_helm
def test_a_failed_hook_ends_the_installation() -> None:
    write(chart("c", SECRET, hook(annotated(pod(), {"crdkit/simulate": "fail"}))))
    with Server(simulate=True) as server:
        with pytest.raises(Rejected, match="the pre-install hook Pod default/prepare has failed"):
            server.apply("c")
        assert server.list("Secret") == []


def test_plain_files_load_no_renderer_and_no_checker() -> None:
    write({"crds/a.yaml": CRD, "cart.yaml": CART})
    script = """import sys, crdkit.testing
with crdkit.testing.Server() as server:
    server.apply("crds")
    server.checkpoint()
    server.apply("cart.yaml")
print(*sys.modules)"""
    modules = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, check=True).stdout.split()
    heavy = ("manifests.render.helm", "manifests.render.kustomize", "validate", "remote")
    assert "crdkit.checkers.manifests.loading" in modules
    assert [
        name for name in modules if name.removeprefix("crdkit.checkers.").startswith(heavy) and "crdkit" in name
    ] == []


@needs_helm
@pytest.mark.parametrize(
    ("needed", "user"),
    [(ACCOUNT, JOB), (SECRET, job(container={"envFrom": [{"secretRef": {"name": "shop"}}]})), (CRD, CART)],
)
def test_a_hook_can_use_an_object_that_the_server_has(
    needed: dict[str, object], user: dict[str, object], apiserver: Server
) -> None:
    write(chart("c", needed, hook(user)))
    with pytest.raises(Rejected, match="does not exist yet"):
        apiserver.apply("c")
    apiserver.apply(needed)
    assert [item["kind"] for item in apiserver.apply("c")] == [user["kind"], needed["kind"]]


@needs_helm
def test_an_object_in_another_namespace_is_of_no_use_to_a_hook(apiserver: Server) -> None:
    write(chart("c", ACCOUNT, hook(JOB)))
    apiserver.apply([ACCOUNT, obj("Namespace", "sky")])
    with pytest.raises(Rejected, match="does not exist yet"):
        apiserver.apply("c", namespace="sky")
    apiserver.apply(ACCOUNT, namespace="sky")
    assert len(apiserver.apply("c", namespace="sky")) == 2


@needs_helm
def test_an_existing_object_that_the_chart_deletes_is_of_no_use_to_a_later_hook(apiserver: Server) -> None:
    write(chart("c", hook(ACCOUNT, policy="hook-succeeded"), hook(JOB, "post-install")))
    apiserver.apply(ACCOUNT)
    with pytest.raises(Rejected, match="its delete policy has removed by then"):
        apiserver.apply("c")


@needs_helm
def test_a_hook_can_use_an_object_in_the_data_directory() -> None:
    write(chart("c", ACCOUNT, hook(JOB)) | {"account.yaml": ACCOUNT})
    run = [sys.executable, "-m", "crdkit", "run", "--data-dir=state"]
    statuses = [subprocess.call([*run, path, "--", sys.executable, "-c", ""]) for path in ("c", "account.yaml", "c")]
    assert statuses == [2, 0, 0]
