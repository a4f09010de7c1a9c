"""Following the objects of a cluster, and the requests and the output of its operator."""

from collections.abc import Iterator

import pytest
from kubernetes import client, config

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.explore.runs.journal import Journal
from crdkit.explore.transcripts.ignore import Ignore
from crdkit.explore.transcripts.keys import describe
from crdkit.explore.verdicts.differences import object_differences
from crdkit.explore.verdicts.state import Masks, State
from crdkit.testing import Server
from crdkit.testing.monitor import MonitoredServer

pytestmark = pytest.mark.slow

RBAC = """
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: operator}
roleRef: {kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: default, namespace: default}]
"""
STATEFUL_SET = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: db}]}}
"""


@pytest.fixture
def server() -> Iterator[Server]:
    with MonitoredServer(DEFAULT) as started:
        started.apply(RBAC)
        started.checkpoint()
        yield started


@pytest.fixture
def journal(server: Server) -> Journal:
    followed = Journal(server, server.monitor(), Ignore(["ConfigMap: data.ignored"]))
    followed.begin()
    return followed


def state(journal: Journal) -> State:
    journal.update()
    return State(journal.snapshot(), Masks())


def pod(server: Server, name: str, behavior: str = "running") -> dict:
    metadata = {"name": name, "annotations": {"crdkit/simulate": behavior}}
    spec = {"containers": [{"name": "a", "image": "a"}]}
    return server.apply({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})[0]


def record(server: Server, **data: str) -> None:
    server.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": data})


def test_an_address_must_belong_to_an_existing_pod(server: Server, journal: Journal) -> None:
    addresses = []
    for name in "abc":
        pod(server, name)
        addresses.append(server.wait_for("Pod", name, "Ready")["status"]["podIP"])
    server.delete("Pod", "c")
    server.wait_for_deletion("Pod", "c")
    states = []
    for address in (*addresses, "10.0.0.77"):
        record(server, value=address)
        states.append(state(journal))
    assert [[found.actual for found in object_differences(states[0], other)] for other in states[1:]] == [
        [],
        ['"<old address of a Pod>"'],
        ['"10.0.0.77"'],
    ]


def test_a_derived_object_is_compared_once_the_operator_writes_it(server: Server, journal: Journal) -> None:
    server.apply(STATEFUL_SET)
    server.wait_for("Pod", "db-0", "Ready")
    before = state(journal)
    assert list(map(describe, before.keys)) == ["StatefulSet default/db"]
    with config.new_client_from_config(server.kubeconfig_for("default")) as api:
        client.CoreV1Api(api).patch_namespaced_pod("db-0", "default", {"metadata": {"labels": {"role": "primary"}}})
    assert list(map(str, object_differences(state(journal), before))) == [
        'Pod default/db-0: metadata.labels.role: unset, but "primary" in a fresh install'
    ]


def test_a_snapshot_has_only_what_has_been_written_since_the_setup(server: Server, journal: Journal) -> None:
    server.apply({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "a"}, "spec": {"ports": [{"port": 80}]}})
    server.patch("ClusterRoleBinding", "operator", {"metadata": {"labels": {"a": "b"}}})
    result = state(journal)
    assert sorted(map(describe, result.keys)) == ["ClusterRoleBinding operator", "Service default/a"]
    (original,) = [obj for obj in result.snapshot.originals if obj["kind"] == "ClusterRoleBinding"]
    assert "labels" not in original["metadata"]


def test_a_new_timestamp_or_an_ignored_field_is_no_change(server: Server, journal: Journal) -> None:
    record(server, time="2099-01-01T00:00:00Z")
    assert journal.update().has_changed
    record(server, time="2099-01-01T00:00:01Z", ignored="yes")
    assert not journal.update().has_changed
    record(server, time="2099-01-01T00:00:01Z", other="yes")
    assert journal.update().has_changed


def test_the_text_in_a_secret_is_decoded(server: Server, journal: Journal) -> None:
    server.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}, "data": {"a": "aGk=", "b": "/w=="}})
    assert [obj["data"] for obj in state(journal).snapshot.objects] == [{"a": "hi", "b": "base64:/w=="}]


def test_pods_that_are_meant_to_fail_are_marked(server: Server, journal: Journal) -> None:
    pod(server, "failing", "fail")
    pod(server, "unready", "unready")
    assert [key.name for key in state(journal).snapshot.scripted] == ["failing"]


def test_output_is_cut_into_lines_of_limited_length_and_number(journal: Journal) -> None:
    for data in (b"fir", b"st\n" + b"x" * 100_000, b"\n"):
        journal.add_output(data)
    assert [line.text for line in journal.output] == ["first", "x" * 1999 + "…"]
    journal.add_output(b"\n" * 100_000)
    assert len(journal.output) == 20_000


def test_colors_do_not_hide_the_line_that_logs_an_exception(journal: Journal) -> None:
    journal.add_output(b"\x1b[33mWARN\x1b[39m using the default\nTypeError: no size\n    at create (main.js:7:1)\n")
    assert journal.output[0][1:4] == ("WARN using the default", "create (main.js:7:1)", "TypeError: no size")


def test_a_panic_is_kept_with_its_origin_however_much_output_follows(journal: Journal) -> None:
    journal.add_output(b"INFO start\npanic: nil map\n\ngoroutine 1 [running, locked to thread]:\nmain.sc")
    journal.add_output(b"ale()\n\t/src/main.go:9 +0x1d\n")
    for _ in range(3):
        journal.add_output(b"INFO reconciling\n" * 15_000)
    assert journal.output[0][1:3] == ("panic: nil map", "main.scale")
    assert len(journal.output) == 20_001
