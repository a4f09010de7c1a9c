"""The ``crdkit run`` command."""

import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import psutil
import pytest

from scripts.support.waiting import TIMEOUT, wait_until
from tests.support.programs import require_user_namespaces
from tests.support.simulation.daemons import DAEMON, daemon_pid

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform != "linux", reason="needs setsid and adoption of orphans"),
]
RUN = (sys.executable, "-m", "crdkit", "run")
CONFIG_MAP = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {color: red}}"
ONLY_THE_READ = (
    "crdkit run: what the API server saw\nRead last:\n.* ConfigMap default/a: .*\n.* created .*\nTrace: .*\n"
)
CLIENT = """
import json, os, ssl, base64, urllib.request
config = json.load(open(os.environ["KUBECONFIG"]))
cluster, token = config["clusters"][0]["cluster"], config["users"][0]["user"]["token"]
tls = ssl.create_default_context(cadata=base64.b64decode(cluster["certificate-authority-data"]).decode())
url = cluster["server"] + "/api/v1/namespaces/default/configmaps/a"
request = urllib.request.Request(url, headers={"Authorization": "Bearer " + token})
print(json.load(urllib.request.urlopen(request, context=tls))["data"]["color"], os.getenv("KUBERNETES_SERVICE_HOST"))
raise SystemExit(7)
"""
POD_CLIENT = """
import json, os, pathlib, ssl, urllib.request
account = pathlib.Path("/var/run/secrets/kubernetes.io/serviceaccount")
server = "https://{KUBERNETES_SERVICE_HOST}:{KUBERNETES_SERVICE_PORT}".format(**os.environ)
url = f"{server}/api/v1/namespaces/{(account / 'namespace').read_text()}/configmaps/a"
request = urllib.request.Request(url, headers={"Authorization": "Bearer " + (account / "token").read_text()})
tls = ssl.create_default_context(cafile=account / "ca.crt")
print(json.load(urllib.request.urlopen(request, context=tls, timeout=30))["data"]["color"])
"""


@pytest.fixture(autouse=True)
def isolated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "tmp").mkdir()
    monkeypatch.setenv("TMPDIR", str(tmp_path / "tmp"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "192.0.2.1")
    Path("in.yaml").write_text(CONFIG_MAP)
    Path("client.py").write_text(CLIENT)


def run(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*RUN, *arguments], capture_output=True, text=True, check=False)


def test_only_hooks_for_installation_are_applied() -> None:
    hook = (
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: a, annotations: {helm.sh/hook: '%s'}}, data: {color: %s}}"
    )
    Path("in.yaml").write_text(f"{hook % ('pre-install,pre-upgrade', 'red')}\n---\n{hook % ('pre-delete', 'blue')}")
    assert run("in.yaml", "--", sys.executable, "client.py").stdout == "red None\n"


def test_the_command_sees_the_manifests_and_decides_the_status() -> None:
    result = run("in.yaml", "--", sys.executable, "client.py")
    assert (result.returncode, result.stdout) == (7, "red None\n")
    assert re.fullmatch(ONLY_THE_READ, result.stderr)
    assert not any(Path("tmp").iterdir())


@pytest.mark.parametrize(
    ("manifest", "message"),
    [
        (CONFIG_MAP.replace("data:", "date:", 2).replace("metadate", "metadata"), "date"),
        (CONFIG_MAP.replace("v1", "a.io/v1"), "a.io"),
    ],
)
def test_a_manifest_that_is_not_applied_prevents_the_command(manifest: str, message: str) -> None:
    Path("in.yaml").write_text(manifest)
    result = run("in.yaml", "--", "echo", "ran")
    assert (result.returncode, result.stdout) == (2, "")
    assert message in result.stderr


def test_the_configuration_file_cannot_open_the_server_to_others() -> None:
    Path(".crdkit.yaml").write_text("run: {host: 0.0.0.0}")
    assert "unknown key 'run'" in run("--", "true").stderr


def test_gaps_of_the_simulation_are_printed_after_a_failure() -> None:
    spread = "[{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}]"
    spec = f"{{containers: [{{name: a, image: a}}], topologySpreadConstraints: {spread}}}"
    Path("in.yaml").write_text(f"{{apiVersion: v1, kind: Pod, metadata: {{name: web}}, spec: {spec}}}")
    gap = "Pod default/web: A hard topology spread constraint is not simulated"
    assert gap in run("--simulate", "in.yaml", "--", "false").stderr
    assert gap not in run("--simulate", "in.yaml", "--", "true").stderr


def test_in_cluster_configuration_of_python_reaches_the_server(monkeypatch: pytest.MonkeyPatch) -> None:
    pytest.importorskip("kubernetes")
    Path("sitecustomize.py").write_text("print('own', end=' ')")
    monkeypatch.setenv("PYTHONPATH", str(Path.cwd()))
    code = """from kubernetes import client, config; config.load_incluster_config()
print(client.CoreV1Api().read_namespaced_config_map('a', 'default').data['color'])"""
    assert run("in.yaml", "--", sys.executable, "-c", code).stdout.count("own red\n") == 1


def test_in_cluster_gives_the_command_the_variables_and_files_of_a_pod() -> None:
    require_user_namespaces()
    result = run("--in-cluster", "in.yaml", "--", sys.executable, "-S", "-c", POD_CLIENT)
    assert (result.returncode, result.stdout, result.stderr) == (0, "red\n", "")
    assert not any(Path("tmp").iterdir())


def test_the_server_outlasts_the_cleanup_after_ctrl_c() -> None:
    script = f"trap '{sys.executable} client.py; exit $?' INT; {DAEMON}; sleep 600 & wait"
    command = [*RUN, "in.yaml", "--", "sh", "-c", script]
    with subprocess.Popen(command, start_new_session=True) as process:
        pid = daemon_pid()
        process.send_signal(signal.SIGINT)
        assert process.wait(TIMEOUT) == 7
    assert not psutil.pid_exists(pid)


def test_nothing_is_left_after_crdkit_is_killed() -> None:
    with subprocess.Popen([*RUN, "--", "sh", "-c", f"{DAEMON}; sleep 600"]) as process:
        pid = daemon_pid()
        os.kill(process.pid, signal.SIGKILL)
    wait_until(lambda: not psutil.pid_exists(pid) and not any(Path("tmp").iterdir()))


def test_webhook_configuration_is_applied_after_the_other_manifests() -> None:
    rule = "{apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [configmaps]}"
    Path("hook.yaml").write_text(
        "{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: a},"
        " webhooks: [{name: a.b.example, clientConfig: {service: {namespace: a, name: a}}, sideEffects: None,"
        f" admissionReviewVersions: [v1], rules: [{rule}]}}]}}"
    )
    command = [*RUN, "hook.yaml", "in.yaml", "--", sys.executable, "client.py"]
    result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=TIMEOUT)
    assert (result.returncode, result.stdout.split()[0]) == (7, "red")
    assert re.fullmatch(ONLY_THE_READ, result.stderr)
