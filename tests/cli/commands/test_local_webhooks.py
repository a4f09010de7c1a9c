"""The option ``--local-webhooks`` of ``serve`` and ``run``."""

import os
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from scripts.support.server_process import ServerProcess, server_process
from tests.support.cli import manager
from tests.support.cli.commands import crdkit
from tests.support.e2e.kubectl import Kubectl
from tests.support.programs import needs_kubectl

pytestmark = [pytest.mark.slow, pytest.mark.skipif(sys.platform == "win32", reason="needs a shell and signals")]
KEY = "webhooks/k8s-webhook-server/serving-certs/tls.key"
PROJECT = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: hats.example.com}
spec:
  group: example.com
  scope: Cluster
  names: {kind: Hat, plural: hats}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
  - {name: v2, served: true, storage: false, schema: {openAPIV3Schema: {type: object}}}
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions: [v1]
      clientConfig: {service: {name: hooks, namespace: system, path: /convert}}
---
{apiVersion: cert-manager.io/v1, kind: Issuer, metadata: {name: a}, spec: {selfSigned: {}}}
---
{apiVersion: cert-manager.io/v1, kind: Certificate, metadata: {name: a}, spec: {secretName: a, issuerRef: {name: a}}}
---
{apiVersion: monitoring.coreos.com/v1, kind: ServiceMonitor, metadata: {name: a}, spec: {selector: {}}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: hooks, annotations: {cert-manager.io/inject-ca-from: default/a}}
webhooks:
- name: hats.example.com
  clientConfig: {service: {name: hooks, namespace: system, path: /validate}, caBundle: cGxhY2Vob2xkZXI=}
  rules: [{apiGroups: [example.com], apiVersions: [v1], resources: [hats], operations: [CREATE, UPDATE]}]
  admissionReviewVersions: [v1]
  sideEffects: None
  timeoutSeconds: 3
"""
COMMAND = """
"$@" | { read -r _
  kubectl create -f bad.yaml
  kubectl get hats.v2.example.com sample -o 'jsonpath={.apiVersion}'
  touch done
} &
until [ -e done ]; do sleep 0.1; done
rm done
"""


def hat(name: str) -> str:
    return f"{{apiVersion: example.com/v1, kind: Hat, metadata: {{name: {name}}}}}"


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("tmp").mkdir()
    monkeypatch.setenv("TMPDIR", str(tmp_path / "tmp"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    Path("project.yaml").write_text(PROJECT)


@pytest.fixture
def port() -> str:
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return str(probe.getsockname()[1])


def run(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [sys.executable, "-m", "crdkit", "run", *arguments], capture_output=True, text=True, check=False
    )


def kubectl_for(server: ServerProcess) -> Kubectl:
    return Kubectl(Path("kubectl"), server.kubeconfig, Path("cache"))


@contextmanager
def running_manager(data_dir: Path, port: str) -> Iterator[subprocess.Popen[bytes]]:
    environment = os.environ | {"TMPDIR": str(data_dir / "webhooks")}
    with subprocess.Popen([sys.executable, manager.__file__, port], env=environment, stdout=subprocess.PIPE) as process:
        try:
            assert process.stdout.readline() == b"listening\n"
            yield process
        finally:
            process.kill()


@needs_kubectl
@pytest.mark.parametrize("options", [(), ("--simulate",), ("--data-dir", "data")], ids=["plain", "simulate", "again"])
def test_run_admits_and_converts(port: str, options: tuple[str, ...]) -> None:
    Path("bad.yaml").write_text(hat("bad"))
    Path("sample.yaml").write_text(hat("sample"))
    Path("project.yaml").write_text(PROJECT.replace("path: /convert}", "path: /convert}, caBundle: Cg=="))
    options = ("--local-webhooks", port, *options, "project.yaml")
    if "--data-dir" in options:  # The webhook configuration then exists before the sample is applied.
        assert run(*options, "--", "true").returncode == 0
    result = run(*options, "sample.yaml", "--", "sh", "-c", COMMAND, "sh", sys.executable, manager.__file__, port)
    assert (result.returncode, result.stdout) == (0, "example.com/v2"), result.stderr
    assert "denied the request: /validate?timeout=3s says no" in result.stderr
    assert not list(Path("tmp").iterdir())


def test_only_the_option_changes_the_temporary_directory(port: str, tmp_path: Path) -> None:
    command = ("--", "sh", "-c", 'ls -ld "$TMPDIR"')
    assert run(*command).stdout.endswith(f" {tmp_path}/tmp\n")
    assert run("--local-webhooks", port, *command).stdout.startswith("drwx------")


@needs_kubectl
def test_a_manager_outlives_a_restart_of_the_server(port: str, tmp_path: Path) -> None:
    with server_process(tmp_path / "data", "--local-webhooks", port) as server:
        kubectl = kubectl_for(server)
        kubectl("apply", "-f", "project.yaml")
        refused = f"connect: connection refused (crdkit: no webhook server is running on port {port}: start your"
        assert refused in kubectl.fails("create", "-f-", stdin=hat("good"))
        with running_manager(tmp_path / "data", port):
            kubectl("create", "-f-", stdin=hat("good"))
            assert f"export TMPDIR={tmp_path}/data/webhooks\n  export GOTMPDIR={tmp_path}/tmp\n" in server.stop()[0]
            with server_process(tmp_path / "data", "--local-webhooks", port) as restarted:
                assert kubectl_for(restarted).get("hats.v2.example.com", "good")["apiVersion"] == "example.com/v2"
    assert Path("data", KEY).stat().st_mode & 0o777 == 0o600


@needs_kubectl
def test_a_failed_call_names_its_cause(port: str, tmp_path: Path) -> None:
    assert run("--local-webhooks", port, "--data-dir", "other", "--", "true").returncode == 0
    with server_process(tmp_path / "data", "--local-webhooks", port) as server:
        kubectl = kubectl_for(server)
        kubectl("apply", "-f", "project.yaml")
        with running_manager(tmp_path / "other", port):
            assert "has another certificate" in kubectl.fails("create", "-f-", stdin=hat("good"))
        with running_manager(tmp_path / "data", port) as process:
            assert "redirects" not in (error := kubectl.fails("create", "-f-", stdin=hat("moved")))
            assert "failed to call webhook" in error
            process.send_signal(signal.SIGSTOP)
            assert "a debugger may have paused it" in kubectl.fails("create", "-f-", stdin=hat("good"))
            process.send_signal(signal.SIGCONT)
            kubectl("create", "-f-", stdin=hat("good"))


@needs_kubectl
def test_advice_quotes_the_directory_and_names_a_path_that_is_not_served(port: str, tmp_path: Path) -> None:
    data_dir = tmp_path / "Application Support"
    Path("project.yaml").write_text(PROJECT.replace("path: /validate", "path: /renamed"))
    with server_process(data_dir, "--local-webhooks", port) as server:
        kubectl = kubectl_for(server)
        kubectl("apply", "-f", "project.yaml")
        assert f"export TMPDIR='{data_dir}/webhooks')" in kubectl.fails("create", "-f-", stdin=hat("good"))
        with running_manager(data_dir, port):
            error = kubectl.fails("create", "-f-", stdin=hat("good"))
    assert f"requested resource (crdkit: the manager on port {port} does not serve the path /renamed: " in error


def test_the_temporary_files_of_the_command_do_not_stay(port: str) -> None:
    script = 'mkdir "$TMPDIR/go-build1" && test -s "$TMPDIR/k8s-webhook-server/serving-certs/tls.key"'
    assert run("--local-webhooks", port, "--data-dir", "data", "--", "sh", "-c", script).returncode == 0
    assert not [*Path().rglob("go-build*"), *Path("tmp").iterdir()]


@needs_kubectl
def test_a_service_resolver_takes_precedence(port: str) -> None:
    Path("sample.yaml").write_text(hat("sample"))
    options = ("--local-webhooks", "9443", "--service-resolver", f"hooks.system=127.0.0.1:{port}", "project.yaml")
    result = run(*options, "--", "kubectl", "create", "-f", "sample.yaml")
    assert f"dial tcp 127.0.0.1:{port}: connect: connection refused\n" in result.stderr


def test_a_key_of_the_user_is_kept() -> None:
    key = Path("data", KEY)
    key.parent.mkdir(parents=True)
    key.write_text("mine")
    result = run("--local-webhooks", "9443", "--data-dir", "data", "--", "true")
    assert "tls.key: it exists, and crdkit did not create it" in result.stderr
    assert [path.read_text() for path in key.parent.iterdir()] == ["mine"]


def test_no_key_is_written_through_a_link(tmp_path: Path) -> None:
    Path("data").mkdir()
    Path("data/webhooks").symlink_to(tmp_path / "tmp")
    assert "is a link" in run("--local-webhooks", "9443", "--data-dir", "data", "--", "true").stderr
    assert not list(Path("tmp").iterdir())


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("serve --local-webhooks 0", "0 is not in the range from 1 to 65535"),
        ("serve --local-webhooks 65536", "65536 is not in the range from 1 to 65535"),
        ("serve --local-webhooks 6443", "crdkit itself would listen on that port"),
        ("serve --local-webhooks 9443 --skip-unresolved-webhooks", "cannot be used with --skip-unresolved-webhooks"),
        ("run --local-webhooks 9443 --exec a=true -- true", "cannot be used with --exec"),
    ],
)
def test_bad_options(arguments: str, message: str) -> None:
    result = crdkit(*arguments.split())
    assert result.exit_code == 2
    assert message in result.stderr
