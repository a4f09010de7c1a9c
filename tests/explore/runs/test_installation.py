"""An installation whose operator is supervised by the caller."""

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.explore.runs.installation import Installation, Paused, prepare
from crdkit.testing import Rejected, manifests
from crdkit.testing.monitor import MonitoredServer
from crdkit.testing.server import backend_of
from tests.support.checkers.hooks import CART, CRD, JOB, SECRET, chart, hook, job
from tests.support.checkers.repository import config_map, obj, write
from tests.support.programs import needs_helm
from tests.support.simulation.programs import CHECKED, operator
from tests.support.testing.crd_creator import MONITOR

pytestmark = pytest.mark.slow


class Supervisor:
    """Counts the waits for an operator, which does ``work`` during each."""

    def __init__(self, work: Callable[[], object] = lambda: None) -> None:
        self.work = work
        self.waits = 0

    def poll(self) -> None:
        """Do nothing, since this operator never exits."""

    def wait_for_operator(self, is_done: Callable[[], bool], *, is_expected: bool = False) -> None:
        self.waits += 1
        if not is_done():
            self.work()


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[MonitoredServer]:
    monkeypatch.chdir(tmp_path)
    with MonitoredServer(DEFAULT) as running:
        yield running


def read(*sources: Any) -> list[Any]:
    return manifests.read(sources, ReadOptions, strict=True) if sources else []


def prepared_for(server: MonitoredServer, *setup: Any) -> Paused:
    return prepare(backend_of(server), read(*setup), ())


def installer(server: MonitoredServer, *setup: Any, supervisor: Supervisor | None = None) -> Installation:
    return Installation(backend_of(server), prepared_for(server, *setup), supervisor or Supervisor())


def names(server: MonitoredServer, kind: str) -> list[str]:
    return [found["metadata"]["name"] for found in server.list(kind)]


def test_a_custom_resource_waits_for_its_crd_and_nothing_else_waits(server: MonitoredServer) -> None:
    supervisor = Supervisor(lambda: server.get("Secret", "shop") and server.apply(CRD))
    installation = installer(server, supervisor=supervisor)
    installation.apply([CART, SECRET])
    installation.apply([CART, SECRET])
    assert (names(server, "Cart"), supervisor.waits) == (["a"], 1)


def test_the_operator_is_started_before_all_problems_of_the_setup_are_raised(server: MonitoredServer) -> None:
    write({"a.yaml": MONITOR})
    installation = installer(server, config_map("B"), config_map("c") | {"color": "red"}, "a.yaml", CART)
    with pytest.raises(Rejected) as caught:
        installation.install(lambda: server.apply(CRD))
    invalid, unknown, missing = str(caught.value).splitlines()
    assert (caught.value.code, names(server, "Cart")) == (422, ["a"])
    assert invalid.startswith('ConfigMap "B" is invalid: metadata.name')
    assert unknown == 'color: unknown field "color" (ConfigMap default/c)'
    assert missing == "no CRD for ServiceMonitor.monitoring.coreos.com (ServiceMonitor a, a.yaml:1)"
    installation.apply([SECRET])
    assert names(server, "Secret") == ["shop"]


def test_an_invalid_object_does_not_hide_a_failed_webhook(server: MonitoredServer) -> None:
    with pytest.raises(Rejected, match=r'^Internal error occurred: failed calling webhook.*\nSecret "B"') as caught:
        installer(server, operator()[-1]).apply([obj("Secret", "B"), CHECKED])
    assert caught.value.code == 500


def test_dropped_fields_are_removed_in_every_run(server: MonitoredServer) -> None:
    prepared = prepared_for(server, config_map("a", first="1"))
    server.checkpoint()
    for _ in range(2):
        installation = Installation(backend_of(server), prepared, Supervisor())
        installation.apply([config_map("a", second="2")])
        installation.apply([config_map("a", third="3")])
        assert server.get("ConfigMap", "a")["data"] == {"third": "3"}
        server.reset()


def test_objects_are_created_at_the_time_of_the_simulation(server: MonitoredServer) -> None:
    server.simulation.advance(3600)
    (earlier,) = server.apply(config_map("a"))
    installer(server).apply([SECRET])
    assert server.get("Secret", "shop")["metadata"]["creationTimestamp"] >= earlier["metadata"]["creationTimestamp"]


@needs_helm
def test_a_failed_hook_is_reported_after_the_rest_is_installed(server: MonitoredServer) -> None:
    write(chart("c", hook(JOB), SECRET))
    with pytest.raises(Rejected, match="the pre-install hook Job default/prepare cannot start"):
        installer(server, "c").install(lambda: None)
    assert names(server, "Secret") == ["shop"]


@needs_helm
def test_an_upgrade_runs_its_own_hooks_and_holds_back_crds(server: MonitoredServer) -> None:
    write(chart("c", hook(job("install")), hook(job("both"), "pre-install,pre-upgrade"), CRD))
    installation = installer(server)
    installation.begin_upgrade(read("c"))
    assert names(server, "Job") == ["both"]
    assert CRD["metadata"]["name"] not in names(server, "crd")
    at_start = []
    installation.install(lambda: at_start.extend(names(server, "crd")))
    assert CRD["metadata"]["name"] in at_start


def test_objects_have_the_field_manager_of_kubectl_apply(server: MonitoredServer) -> None:
    installer(server).apply([SECRET])
    (entry,) = server.get("Secret", "shop")["metadata"]["managedFields"]
    assert (entry["manager"], entry["operation"]) == ("kubectl-client-side-apply", "Update")


def test_an_object_is_deleted_before_those_that_its_crd_came_from(server: MonitoredServer) -> None:
    supervisor = Supervisor(lambda: server.apply(CRD))
    installation = installer(server, supervisor=supervisor)
    with pytest.raises(Rejected, match="no CRD for ServiceMonitor"):
        installation.apply([CART, SECRET, MONITOR])
    calls: list[object] = []
    supervisor.work = lambda: calls.append("wait")
    installation.delete([CART, SECRET, MONITOR], calls.append)
    assert calls == [[CART], "wait", [SECRET]]
