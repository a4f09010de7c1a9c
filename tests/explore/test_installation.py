"""How ``crdkit explore`` finds the samples, and installs them and the operator."""

import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import pytest

from crdkit.apiserver.test_hooks.faults import Fault
from crdkit.apiserver.test_hooks.matching import RequestMatcher
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.explore.runs.cluster import Cluster
from crdkit.explore.runs.operator import Crashed
from crdkit.explore.runs.run import Run
from crdkit.explore.runs.setup import Setup
from crdkit.explore.scenario import Release, load, read
from crdkit.testing import Rejected
from tests.support.checkers.hooks import CART, CRD, SECRET, Manifest, chart, hook, job
from tests.support.checkers.repository import obj, stream, write
from tests.support.programs import needs_helm, needs_kubectl, require_user_namespaces
from tests.support.simulation.programs import ADMINISTRATOR, CHECKED, WEBHOOK, operator, shell, workload
from tests.support.testing.crd_creator import MONITOR, SCRIPT, SHOP

pytestmark = [pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans"), needs_kubectl]
WATCH = "kubectl get secrets --watch"
MANAGER = workload("manager", shell(SCRIPT))


@pytest.fixture(autouse=True)
def isolated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def files(*contents: list[Manifest]) -> list[str]:
    texts = {f"{index}.yaml": stream(*content) for index, content in enumerate(contents)}
    write(texts)
    return list(texts)


@contextmanager
def new_run(paths: list[str], script: str = "") -> Iterator[Run]:
    """Provide a run whose operator is a script, or else the programs in its pods."""
    scenario = load(paths, ReadOptions())
    if script:
        setup = Setup(scenario, Release(scenario.setup, ["sh", "-c", script]))
    else:
        require_user_namespaces()
        setup = Setup(scenario, Release(scenario.setup), programs=["shell:*=sh -c", f"webhook:*={WEBHOOK}"])
    with closing(Cluster(setup, setup.release)) as cluster:
        run = Run(setup, cluster, time.sleep)
        try:
            yield run
        finally:
            run.operator.programs.stop()


def follow(run: Run, *steps: int) -> set[str]:
    """Perform some steps, and return the kinds of the objects that the run has written."""
    for index in steps:
        run.perform(index)
        run.settle(run.setup.timing.quiet)
    return {written["kind"] for written in run.journal.snapshot().objects}


@pytest.mark.parametrize(
    ("contents", "kinds"),
    [
        ([[CRD, MANAGER], [CART], [SHOP]], ["Cart", "Shop"]),
        ([[MANAGER, MONITOR], [CART, SECRET]], ["Cart", "Secret"]),
        ([[CRD], [ADMINISTRATOR, MANAGER, MONITOR], [CART]], ["Cart"]),
        ([[MANAGER], [CART, workload("target", shell(""))]], ["Cart", "Deployment"]),
        ([[CRD], [ADMINISTRATOR, MANAGER, CART]], ["Cart"]),
        ([[MANAGER, CART]], ["Cart"]),
    ],
)
def test_samples_are_recognized_without_their_crd(contents: list[list[Manifest]], kinds: list[str]) -> None:
    assert [sample["kind"] for sample in load(files(*contents), ReadOptions()).steps[1].applied] == kinds


def test_namespaces_are_created_before_the_run_and_foreign_owners_are_removed() -> None:
    owner = {"apiVersion": "v1", "kind": "Secret", "name": "a", "uid": "a"}
    sample = CART | {"metadata": {"name": "a", "namespace": "hall", "ownerReferences": [owner]}}
    with new_run(files([CRD, obj("Secret", "a", metadata={"namespace": "attic"})], [sample]), WATCH) as run:
        assert follow(run, 0, 1) == {"Cart"}


@pytest.mark.parametrize("script", [SCRIPT, ""], ids=["command", "exec"])
def test_the_operator_can_create_crds_and_a_missing_one_is_named(script: str) -> None:
    with new_run(files([ADMINISTRATOR, MANAGER, MONITOR], [CART, SHOP]), script) as run:
        with pytest.raises(Rejected, match="no CRD for ServiceMonitor"):
            run.perform(0)
        assert follow(run, 1) >= {"Cart", "Shop"}


def test_an_operator_that_is_down_after_a_fault_gets_time_to_create_its_crd() -> None:
    script = SCRIPT.replace("sleep 1", "kubectl create configmap once || sleep 4")
    with new_run(files([ADMINISTRATOR, MANAGER], [CART, SHOP]), script) as run:
        follow(run, 0)
        fault = Fault(RequestMatcher(verb="create", resource="configmaps"), drop=True)
        fault.on_drop = run.operator.programs.kill
        run.operator.stays_down = True
        run.operator.fault = run.cluster.monitor.inject(fault)
        assert "Cart" in follow(run, 1)
        assert run.operator.has_met_fault


def test_a_crash_does_not_hide_the_rejections_of_the_setup() -> None:
    paths = files([CRD, obj("Secret", "A"), obj("Secret", "B"), SHOP], [CART])
    with new_run(paths, "exit 1") as run, pytest.raises(Crashed, match=r'"A" is invalid.*\n.*"B" is invalid'):
        run.perform(0)


@needs_helm
def test_hooks_supply_the_secret_and_the_ca_bundle_of_an_operator_that_exits_once() -> None:
    *serving, configuration = operator()
    del configuration["metadata"]["annotations"]
    patch = "kubectl annotate validatingwebhookconfiguration hook cert-manager.io/inject-ca-from=default/hook"
    container = shell(
        f"kubectl create configmap once || {WATCH}",
        envFrom=[{"secretRef": {"name": "made"}}],
        readinessProbe={"exec": {"command": ["true"]}, "initialDelaySeconds": 3600},
    )
    hooks = [
        hook(ADMINISTRATOR, weight=-1),
        hook(job("create", shell("kubectl create secret generic made"))),
        hook(job("patch", shell(patch)), "post-install", policy="hook-succeeded"),
    ]
    write(chart("c", CRD, *serving, configuration, workload("manager", container), *hooks))
    with new_run(["c", *files([CART])]) as run:
        assert follow(run, 0, 1) & {"Cart", "Job", "Secret", CRD["kind"], ADMINISTRATOR["kind"]} == {"Cart"}
        with pytest.raises(Rejected, match="denied the request"):
            run.installer.apply([CHECKED])


@needs_helm
def test_an_upgrade_applies_crds_before_an_operator_whose_chart_has_a_final_hook() -> None:
    write(chart("c", CRD, MANAGER, hook(job(), "post-install,post-upgrade")))
    with new_run(files([ADMINISTRATOR, MANAGER], [SHOP])) as run:
        run.installer.begin_upgrade(read("c", Path(), ReadOptions()))
        at_start: list[str] = []
        run.installer.install(lambda: at_start.extend(crd["metadata"]["name"] for crd in run.server.list("crd")))
        assert CRD["metadata"]["name"] in at_start


@needs_helm
def test_an_operator_before_a_chart_with_hooks_starts_with_the_run() -> None:
    write(chart("c", hook(job())))
    with new_run([*files([ADMINISTRATOR, MANAGER], [SHOP]), "c"]) as run:
        assert run.server.list("Deployment") == []
        assert follow(run, 0, 1) >= {"Deployment", "Job", "Shop"}


def test_the_object_that_leads_to_a_crd_is_deleted_only_when_its_custom_resources_are_gone() -> None:
    held = CART | {"metadata": {"name": "a", "finalizers": ["example.com/slow"]}}
    with new_run(files([ADMINISTRATOR, MANAGER], [held, SHOP]), SCRIPT) as run:
        follow(run, 0, 1)
        shops = []

        def finalize() -> None:
            shops.extend(run.server.list("Shop"))
            run.server.patch("Cart", "a", {"metadata": {"finalizers": None}})

        timer = threading.Timer(3 * run.setup.timing.reference_quiet, finalize)
        timer.start()
        run.perform(2)
        timer.join()
        assert (len(shops), run.server.list("Shop")) == (1, [])


def test_an_operator_that_is_still_starting_is_not_at_rest() -> None:
    with new_run(files([CRD], [CART]), "sleep 600") as run:
        run.operator.start(run.cluster.release)
        assert [run.poll().is_active for _ in range(3)] == [True] * 3


def passes_after(seconds: int) -> Manifest:
    return {"exec": {"command": ["true"]}, "initialDelaySeconds": seconds}


@pytest.mark.parametrize(
    "spec",
    [
        {"containers": [shell("sleep 600", readinessProbe=passes_after(2))]},
        {"containers": [shell("sleep 600", startupProbe=passes_after(2))]},
        {"containers": [shell("sleep 600", lifecycle={"postStart": {"sleep": {"seconds": 2}}})]},
        {"initContainers": [shell("sleep 2", "first")]},
    ],
    ids=["readiness", "startup", "postStart", "init"],
)
def test_a_step_lasts_until_a_starting_pod_is_ready(spec: Manifest) -> None:
    with new_run(files([CRD], [CART])) as run:
        run.server.apply(workload("web", shell("sleep 600"), **spec))
        run.settle(run.setup.timing.quiet)
        assert run.server.get("Deployment", "web")["status"].get("readyReplicas") == 1


def test_a_step_lasts_until_the_program_of_a_job_has_finished() -> None:
    template = {"spec": {"containers": [shell("sleep 2")], "restartPolicy": "Never"}}
    with new_run(files([CRD], [CART])) as run:
        run.server.apply(
            {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "a"}, "spec": {"template": template}}
        )
        run.settle(run.setup.timing.quiet)
        assert run.server.get("Job", "a")["status"].get("succeeded") == 1


def test_the_reference_names_a_pod_that_never_becomes_ready() -> None:
    web = workload("web", shell("sleep 600", readinessProbe={"tcpSocket": {"port": 8080}}))
    require_user_namespaces()
    paths = files([CRD, ADMINISTRATOR, workload("manager", shell(WATCH))], [CART, web])
    options = ["--only=reference", "--recovery-timeout=1s", "--exec=shell:*=sh -c"]
    result = subprocess.run(
        [sys.executable, "-m", "crdkit", "explore", *paths, *options], capture_output=True, text=True, check=False
    )
    assert "not ready: Pod default/web-" in result.stdout + result.stderr
