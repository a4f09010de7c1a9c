"""A test starts when its programs are ready, and fails early, with a cause and a remedy, if they cannot be."""

import asyncio
import time
from collections.abc import Iterator
from typing import Any

import pytest

from crdkit.simulation.programs.containers.process import Launch, RunningProgram
from crdkit.simulation.programs.sandboxes.sandbox import Sandbox
from crdkit.testing import NotReady, Rejected, Server
from tests.support.programs import require_user_namespaces
from tests.support.simulation.programs import (
    ADMINISTRATOR,
    CHECKED,
    FOREVER,
    LISTENS,
    PROGRAMS,
    SCRATCH,
    SERVE_HOSTNAME,
    WEBHOOK,
    Object,
    log,
    operator,
    operator_with_sample,
    pod,
    python,
    resource,
    service,
    shell,
    workload,
)

pytestmark = pytest.mark.slow
CLIENT = """
import json, os, pathlib, ssl, time, urllib.request
account = pathlib.Path("/var/run/secrets/kubernetes.io/serviceaccount")
tls = ssl.create_default_context(cafile=account / "ca.crt")
def send(method, path, body):
    content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
    headers = {"Authorization": "Bearer " + (account / "token").read_text(), "Content-Type": content_type}
    url = "https://" + os.environ["KUBERNETES_SERVICE_HOST"] + path
    return json.load(urllib.request.urlopen(urllib.request.Request(url, json.dumps(body).encode(), headers, method=method), context=tls))
maps = "/api/v1/namespaces/default/configmaps"
leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
"""
MOUNT = {"volumeMounts": [{"name": "scratch", "mountPath": "/data"}]}


@pytest.fixture
def own_server() -> Iterator[Server]:
    """Provide a server whose checkpoint the test may change."""
    require_user_namespaces()
    with Server(exec=PROGRAMS) as server:
        yield server


@pytest.fixture
def impatient(cluster: Server, monkeypatch: pytest.MonkeyPatch) -> Server:
    """Provide a cluster that gives up on programs sooner."""
    for name in ("SHORT_WAIT", "MEDIUM_WAIT", "LONG_WAIT"):
        monkeypatch.setattr(f"crdkit.simulation.programs.startup.problems.{name}", 1)
    return cluster


@pytest.fixture
def short_webhook_wait(monkeypatch: pytest.MonkeyPatch) -> None:
    """Give up on webhooks sooner. Their pods keep the usual time to become ready, which a busy machine needs."""
    monkeypatch.setattr("crdkit.simulation.programs.startup.webhook_problems.MEDIUM_WAIT", 1)


@pytest.fixture
def slow_launches(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let the start of each program take longer than an `impatient` cluster waits, as on a busy machine."""
    original = Sandbox.launch

    def delayed(*arguments: Any) -> Launch:
        launch = original(*arguments)

        async def start(output: int) -> RunningProgram:
            await asyncio.sleep(1.5)
            return await launch.start(output)

        return launch._replace(start=start)

    monkeypatch.setattr(Sandbox, "launch", delayed)


def failure(cluster: Server, manifests: list[Object]) -> str:
    cluster.apply(manifests)
    with pytest.raises(NotReady) as raised:
        cluster.simulation.wait_until_ready()
    return str(raised.value)


def assert_webhook_rejects(server: Server) -> None:
    with pytest.raises(Rejected, match="rejected with"):
        server.apply(CHECKED)


# Waiting


def test_start_up_writes_are_waited_for_and_heartbeats_are_not(cluster: Server) -> None:
    script = """
end = time.process_time() + 0.6
while time.process_time() < end: pass
for number in range(10):
    send("POST", maps, {"metadata": {"name": f"setup-{number}"}})
    time.sleep(0.08)
while True:
    send("PATCH", maps + "/setup-0", {"data": {"time": str(time.time())}})
    time.sleep(0.1)
"""
    cluster.apply([ADMINISTRATOR, workload("app", python(CLIENT + script))])
    cluster.simulation.wait_until_ready()
    assert cluster.get("ConfigMap", "setup-9")["kind"] == "ConfigMap"
    assert not any("still busy" in line for line in cluster.simulation.setup_warnings())


def extension_api(port: int) -> list[Object]:
    """Return a program that responds to every GET, and an APIService for it that gets its CA from cert-manager."""
    spec = {"group": "example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1}
    spec["service"] = {"namespace": "default", "name": "hook", "port": port}
    api = resource("APIService", "v1.example.com", "apiregistration.k8s.io/v1", spec=spec)
    api["metadata"]["annotations"] = {"cert-manager.io/inject-ca-from": "default/hook"}
    return [*operator()[:-1], api]


def test_api_of_a_program_is_waited_for(cluster: Server) -> None:
    cluster.apply(extension_api(8443))
    cluster.simulation.wait_until_ready()
    assert cluster.request("GET", "/apis/example.com/v1/kites") == (200, {})


def test_api_that_stays_unavailable_gets_a_warning(own_server: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.simulation.programs.startup.webhook_problems.MEDIUM_WAIT", 1)
    own_server.apply(extension_api(1))
    own_server.simulation.wait_until_ready()
    warnings = " ".join(own_server.simulation.setup_warnings())
    assert "the APIService v1.example.com is not available" in warnings
    assert 'service/hook in "default" is not listening on port 1' in warnings


def test_program_that_never_rests_gets_a_warning(own_server: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("crdkit.simulation.programs.startup.waiting.MAX_BUSY_SECONDS", 1)
    own_server.apply(workload("app", shell("while :; do :; done")))
    own_server.simulation.wait_until_ready()
    assert "the programs were ready but still busy after 1 seconds" in own_server.simulation.setup_warnings()


def test_initial_delay_applies_to_the_first_start_only(own_server: Server) -> None:
    probe = {"exec": {"command": ["true"]}, "initialDelaySeconds": 2}
    start = time.monotonic()
    own_server.apply(workload("app", shell(FOREVER, readinessProbe=probe)))
    own_server.checkpoint()
    assert time.monotonic() - start > 2
    own_server.apply(workload("slow", shell(FOREVER, readinessProbe=probe | {"initialDelaySeconds": 600})))
    own_server._backend.run(own_server._backend._save_checkpoint())
    own_server.reset()
    assert own_server.get("Deployment", "slow")["status"]["readyReplicas"] == 1


@pytest.mark.parametrize("field", ["rules", "clientConfig"])
def test_webhook_that_is_completed_later_is_waited_for(cluster: Server, field: str) -> None:
    *others, configuration = operator()
    cluster.apply([*others, configuration])
    cluster.simulation.wait_until_ready()
    path = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/hook"
    complete = {"webhooks": cluster.get("ValidatingWebhookConfiguration", "hook")["webhooks"]}
    incomplete = {"rules": [], "clientConfig": configuration["webhooks"][0]["clientConfig"]}
    webhook = complete["webhooks"][0] | {field: incomplete[field], "failurePolicy": "Ignore"}
    cluster.request("PATCH", path, {"metadata": {"annotations": None}, "webhooks": [webhook]})
    script = f"time.sleep(1.5); send('PATCH', {path!r}, {complete!r}); time.sleep(600)"
    cluster.apply([ADMINISTRATOR, workload("injector", python(CLIENT + script))])
    cluster.simulation.wait_until_ready()
    assert_webhook_rejects(cluster)


def test_custom_resource_waits_for_the_programs_of_an_earlier_call(cluster: Server) -> None:
    sample, *manifests = operator_with_sample()
    manifests[-1]["webhooks"][0]["failurePolicy"] = "Ignore"
    cluster.apply(manifests)
    with pytest.raises(Rejected, match="rejected with"):
        cluster.apply(sample)


@pytest.mark.parametrize("is_one_call", [False, True])
def test_built_in_object_waits_for_the_webhook_that_it_follows(cluster: Server, is_one_call: bool) -> None:
    manifests = operator()
    manifests[-1]["webhooks"][0]["failurePolicy"] = "Ignore"
    if not is_one_call:
        cluster.apply(manifests)
    with pytest.raises(Rejected, match="rejected with"):
        cluster.apply([*manifests, CHECKED] if is_one_call else CHECKED)


def test_replica_that_stands_by_is_waited_for_only_once(own_server: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    probe = {"exec": {"command": ["sh", "-c", "test $HOSTNAME = app-0"]}}
    own_server.apply(workload("app", shell("exec sleep 600", readinessProbe=probe), "StatefulSet", replicas=2))
    monkeypatch.setattr("crdkit.simulation.programs.startup.problems.LONG_WAIT", 1)
    own_server.checkpoint()
    monkeypatch.setattr("crdkit.simulation.programs.startup.problems.LONG_WAIT", 600)
    own_server.reset()
    assert sum("app-1 container main is not ready" in line for line in own_server.simulation.setup_warnings()) == 1


def test_reset_reports_init_containers_that_cannot_run_again(own_server: Server) -> None:
    own_server.apply(pod(shell(FOREVER), initContainers=[shell("true", "first")]))
    own_server.checkpoint()
    assert own_server.simulation.gaps() == []
    own_server.reset()
    assert "its init containers do not run again" in own_server.simulation.gaps()[0]


@pytest.mark.parametrize("exit_code", [0, 1])
def test_program_may_exit_a_few_times(cluster: Server, exit_code: int) -> None:
    manifests = operator_with_sample()
    spec = manifests[4]["spec"]["template"]["spec"]
    script = f"echo >> /data/runs; [ $(wc -l < /data/runs) -gt 3 ] || exit {exit_code}"
    script += f"; exec {WEBHOOK} --certificates=/certs --port=9443"
    spec["containers"][0] |= {"image": "shell:1", "command": ["sh"], "args": [script]}
    spec["containers"][0]["volumeMounts"] += MOUNT["volumeMounts"]
    spec["volumes"].append(SCRATCH)
    with pytest.raises(Rejected, match="rejected with"):
        cluster.apply(manifests)


def test_program_may_crash_until_another_is_ready(cluster: Server) -> None:
    client = python("import socket, time; socket.create_connection(('db', 80)); time.sleep(600)")
    database = python(f"import time; time.sleep(4)\n{SERVE_HOSTNAME}", **LISTENS)
    cluster.apply([service("db"), workload("db", database), workload("client", client)])
    cluster.simulation.wait_until_ready()
    assert cluster.get("Deployment", "client")["status"]["readyReplicas"] == 1


def test_each_step_of_a_slow_start_has_its_own_time(impatient: Server) -> None:
    probe = {"exec": {"command": ["true"]}, "initialDelaySeconds": 1}
    impatient.apply(workload("db", shell("exec sleep 600", readinessProbe=probe), "StatefulSet", replicas=4))
    impatient.simulation.wait_until_ready()
    assert impatient.get("StatefulSet", "db")["status"]["readyReplicas"] == 4


def test_restarted_program_must_outlast_its_previous_run(impatient: Server) -> None:
    script = "[ -e /data/ran ] && sleep 0.8; touch /data/ran; exit 1"
    assert "keeps restarting" in failure(
        impatient, [workload("app", shell(script, **MOUNT), replicas=2, volumes=[SCRATCH])]
    )


def test_program_that_needs_a_custom_resource_gets_it_with_a_warning(own_server: Server) -> None:
    sample, crd, *_ = operator_with_sample()
    script = "send('PATCH', '/apis/example.com/v1/kites/checked', {}); time.sleep(600)"
    own_server.apply([sample, crd, ADMINISTRATOR, workload("app", python(CLIENT + script))])
    assert own_server.get("Deployment", "app")["status"]["readyReplicas"] == 1
    assert any("applied first" in line for line in own_server.simulation.setup_warnings())


@pytest.mark.usefixtures("short_webhook_wait")
def test_custom_resource_does_not_hide_that_its_webhook_is_broken(cluster: Server) -> None:
    manifests = operator_with_sample()
    manifests[5]["spec"]["ports"][0]["targetPort"] = 9444
    for policy in ("Fail", "Ignore"):
        manifests[-1]["webhooks"][0]["failurePolicy"] = policy
        with pytest.raises(NotReady, match="connection refused"):
            cluster.apply(manifests)


def test_work_in_a_crash_loop_is_no_progress(impatient: Server) -> None:
    script = "import time\nwhile time.process_time() < 0.3: pass\nraise SystemExit(1)"
    failure(impatient, [workload("app", python(script))])
    (found,) = impatient.list("Pod")
    assert found["status"]["containerStatuses"][0]["restartCount"] <= 5


def test_jobs_and_simulated_pods_may_fail(impatient: Server) -> None:
    impatient.simulation.behave("pending", pod="held")
    simulated = workload("other", {"name": "main", "image": "Malformed"})
    impatient.apply([pod(shell("exit 1"), restartPolicy="OnFailure"), pod(shell(FOREVER), "held"), simulated])
    impatient.simulation.wait_until_ready()
    assert impatient.get("Pod", "held")["status"]["phase"] == "Pending"


def test_replica_that_cannot_be_scheduled_is_a_warning(own_server: Server) -> None:
    term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "app"}}}
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    own_server.apply(workload("app", shell(FOREVER), replicas=2, affinity=affinity))
    own_server.simulation.wait_until_ready()
    assert any("is not scheduled" in line for line in own_server.simulation.setup_warnings())


# Resets


def test_each_test_has_a_working_webhook(own_server: Server) -> None:
    own_server.apply(operator())
    own_server.checkpoint()
    for _ in range(2):
        assert_webhook_rejects(own_server)
        own_server.reset()


def test_program_can_lead_at_once_after_a_reset(own_server: Server) -> None:
    script = """
annotations = {"control-plane.alpha.kubernetes.io/leader": "me"}
send("POST", leases, {"metadata": {"name": "created"}, "spec": {"holderIdentity": "me"}})
send("POST", maps, {"metadata": {"name": "annotated", "annotations": annotations}})
print(send("PATCH", leases + "/installed", {})["spec"].get("holderIdentity"))
send("PATCH", leases + "/installed", {"spec": {"holderIdentity": "me"}})
data = send("PATCH", maps + "/state", {}).get("data", {})
send("PATCH", maps + "/state", {"data": {"starts": data.get("starts", "") + "x"}})
time.sleep(600)
"""
    leases = [
        resource("Lease", "installed", "coordination.k8s.io/v1", spec={}),
        resource("Lease", "of-the-test", "coordination.k8s.io/v1", spec={"holderIdentity": "test"}),
    ]
    program = pod(python(CLIENT + script), restartPolicy="Always")
    own_server.apply([ADMINISTRATOR, resource("ConfigMap", "state"), *leases, program])
    own_server.checkpoint()
    own_server.reset()
    assert (log(own_server), own_server.simulation.last_output(running=False)) == ("None\n", [])
    assert own_server.get("ConfigMap", "state")["data"] == {"starts": "xx"}
    assert own_server.get("Lease", "of-the-test")["spec"] == {"holderIdentity": "test"}


def test_init_containers_run_again_after_a_reset(own_server: Server) -> None:
    first = shell("echo prepared > /data/file", "first", **MOUNT)
    container = shell(f"cat /data/file; {FOREVER}", resources={"limits": {"cpu": "1"}}, **MOUNT)
    own_server.apply(pod(container, restartPolicy="Always", initContainers=[first], volumes=[SCRATCH]))
    own_server.checkpoint()
    own_server.reset()
    assert log(own_server, query="container=main") == "prepared\n"
    assert own_server.simulation.gaps() == []
    assert any("A limit on a program's resources" in line for line in own_server.simulation.setup_warnings())


# Stopping early


@pytest.mark.parametrize(
    ("container", "spec", "parts"),
    [
        (shell("echo broken; exit 3"), {}, ["keeps restarting. Last time, it exited with 3", "| broken", "a script"]),
        (shell("true"), {}, ["exited with 0", "must keep running"]),
        (shell("touch /tmp/a", securityContext={"readOnlyRootFilesystem": True}), {}, ["needs a volume"]),
        (python("import socket; socket.gethostbyname('api.example.org')"), {}, ["--exec-allow api.example.org:PORT"]),
        (shell(FOREVER, envFrom=[{"secretRef": {"name": "a"}}]), {}, ['secret "a" not found', "Add what is missing"]),
        (shell(FOREVER), {"serviceAccountName": "a"}, ["Deployment default/app cannot create pods", '"a" not found']),
        (shell(FOREVER), {"nodeSelector": {"a": "b"}}, ["is not scheduled: 0/1 nodes", "Add a Node"]),
        (shell(FOREVER), {"initContainers": [shell(FOREVER, "a")]}, ["a has not finished", "'shell:1#a=true'"]),
        (
            shell(FOREVER, lifecycle={"postStart": {"exec": {"command": ["/hook"]}}}),
            {"terminationGracePeriodSeconds": 3600},
            ["The postStart hook failed", "cannot run 'hook'"],
        ),
        (shell(FOREVER, readinessProbe={"exec": {"command": ["/is-up"]}}), {}, ["cannot run 'is-up'", "on PATH"]),
        (
            python(SERVE_HOSTNAME.replace('""', '"127.0.0.1"'), **LISTENS),
            {},
            ["Readiness probe failed", ":8080: connect: connection refused", "The pod listens on 127.0.0.1:8080."],
        ),
    ],
)
def test_cause_and_remedy(impatient: Server, container: Object, spec: Object, parts: list[str]) -> None:
    message = failure(impatient, [workload("app", container, **spec)])
    assert [part for part in parts if part not in message] == [], message


def test_a_simulated_job_is_named_if_a_secret_is_missing(impatient: Server) -> None:
    spec = {"restartPolicy": "Never", "containers": [{"name": "a", "image": "certgen"}]}
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "hook"}, "spec": {"template": {"spec": spec}}}
    impatient.apply(job)
    impatient.wait_for("Job", "hook", "Complete")
    impatient.delete("Job", "hook")
    message = failure(impatient, [workload("app", shell(FOREVER, envFrom=[{"secretRef": {"name": "a"}}]))])
    assert "The command of Job hook did not run" in message


def test_rejected_pod_causes_a_warning(own_server: Server) -> None:
    own_server.apply(pod(shell(FOREVER), nodeName="crdkit", nodeSelector={"a": "b"}))
    own_server.checkpoint()
    expected = "pod default/app has failed: Pod was rejected: Predicate NodeAffinity failed"
    assert any(expected in warning for warning in own_server.simulation.setup_warnings())


@pytest.mark.usefixtures("slow_launches")
def test_the_time_that_a_launch_takes_does_not_count_against_the_program(impatient: Server) -> None:
    impatient.apply(workload("app", shell(FOREVER)))
    impatient.simulation.wait_until_ready()
    assert impatient.get("Deployment", "app")["status"]["readyReplicas"] == 1


@pytest.mark.usefixtures("slow_launches")
def test_a_crash_is_reported_although_the_next_run_has_begun(impatient: Server) -> None:
    message = failure(impatient, [workload("app", shell("echo broken; exit 3"))])
    assert "keeps restarting. Last time, it exited with 3\n    | broken" in message


def test_remedy_for_a_simulated_dependency(impatient: Server) -> None:
    client = python("import socket; socket.create_connection(('db', 80))")
    database = workload("db", {"name": "db", "image": "postgres:17"})
    assert "--exec 'postgres:17=COMMAND'" in failure(impatient, [service("db"), database, workload("app", client)])


@pytest.mark.usefixtures("short_webhook_wait")
def test_webhook_on_the_wrong_port(cluster: Server) -> None:
    assert ":9444: connect: connection refused\n    Check that the Service" in failure(
        cluster, operator(target_port=9444)
    )


@pytest.mark.usefixtures("short_webhook_wait")
def test_webhook_without_a_ca_bundle(cluster: Server) -> None:
    manifests = operator()
    del manifests[-1]["metadata"]["annotations"]
    assert "signed by unknown authority\n    Nothing has set its caBundle" in failure(cluster, manifests)


@pytest.mark.parametrize("versions", [["v1"], ["v1", "v2"]])
@pytest.mark.usefixtures("short_webhook_wait")
def test_conversion_webhook_must_work_only_if_there_is_another_version(cluster: Server, versions: list[str]) -> None:
    schema = {"openAPIV3Schema": {"type": "object"}}
    client_config = {"service": {"namespace": "default", "name": "hook"}}
    webhook = {"conversionReviewVersions": ["v1"], "clientConfig": client_config}
    spec = {
        "group": "example.com",
        "scope": "Namespaced",
        "names": {"plural": "kites", "kind": "Kite"},
        "versions": [{"name": name, "served": True, "storage": name == "v1", "schema": schema} for name in versions],
        "conversion": {"strategy": "Webhook", "webhook": webhook},
    }
    crd = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "kites.example.com"},
        "spec": spec,
    }
    if len(versions) > 1:
        assert "the conversion webhook of kites.example.com" in failure(cluster, [crd, *operator()])
    else:
        cluster.apply([crd, *operator()])
        cluster.simulation.wait_until_ready()
        assert cluster.get("Deployment", "hook")["status"]["readyReplicas"] == 1


@pytest.mark.usefixtures("short_webhook_wait")
def test_webhook_with_a_certificate_for_another_name(cluster: Server) -> None:
    manifests = operator()
    manifests[1]["spec"]["dnsNames"] = ["other"]
    assert "certificate is valid for other, not hook.default.svc" in failure(cluster, manifests)
