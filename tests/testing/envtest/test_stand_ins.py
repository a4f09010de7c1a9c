"""The stand-in programs, driven as envtest and fabric8's kube-api-test drive them."""

import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, closing
from http.client import HTTPSConnection
from pathlib import Path

import httpx2
import psutil
import pytest

from crdkit.apimachinery.meta.version import SUPPORTED
from crdkit.testing.envtest.assets import Assets
from scripts.support.etcd import Etcd
from scripts.support.waiting import TIMEOUT, wait_until
from tests.support.programs import needs_etcd
from tests.support.testing.control_plane import ControlPlane, is_listening

pytestmark = pytest.mark.slow

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
ENVTEST_STOP_TIMEOUT = 20


@pytest.fixture
def plane(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[ControlPlane]:
    monkeypatch.setenv("PATH", "")  # no kubectl, and no active virtual environment
    with ExitStack() as cleanup:
        yield ControlPlane(tmp_path, cleanup)


@pytest.mark.parametrize("program", ["etcd", "kube-apiserver"])
def test_help_advertises_no_flags(plane: ControlPlane, program: str) -> None:
    output = subprocess.check_output([plane.assets / program, "--help"], text=True)
    assert not any(line.lstrip().startswith("--") for line in output.splitlines())


def test_envtest_start_sequence(plane: ControlPlane) -> None:
    plane.start_etcd()
    assert httpx2.get(f"{plane.etcd_url}/health").status_code == 200
    plane.start_apiserver()
    with httpx2.Client(base_url=plane.url, verify=False, timeout=TIMEOUT) as anonymous:
        assert anonymous.get("/healthz").status_code == 200
        assert anonymous.get(CONFIG_MAPS).status_code == 403
    assert plane.admin.get("/api/v1/namespaces/default").status_code == 200
    assert plane.admin.get("/version").json()["gitVersion"] == "v1.34.3"
    assert plane.messages() == ""


def test_an_unknown_release_ignores_its_own_feature_gates(tmp_path: Path) -> None:
    with ExitStack() as cleanup:
        plane = ControlPlane(tmp_path, cleanup, version="1.99")
        plane.start_etcd()
        plane.start_apiserver("--feature-gates=Teleport=true")
        assert plane.admin.get("/version").json()["gitVersion"] == SUPPORTED[-1].git_version
        assert plane.messages().strip() == (
            "crdkit envtest: kube-apiserver: warning: continuing, since Kubernetes 1.99 may accept this setting: "
            f"unrecognized feature gate: Teleport (in Kubernetes {SUPPORTED[-1]})"
        )


def test_fabric8_start_sequence(plane: ControlPlane) -> None:
    (plane.assets,) = plane.assets.glob(f"k8s/1.34.3-{sys.platform}-*")
    certs, etcd_url = plane.certs, f"http://0.0.0.0:{plane.etcd_port}"
    shared_files = set(certs.iterdir())
    readiness_check = f"""--client-certificate={certs}/client.crt --client-key={certs}/client.key
        --certificate-authority={certs}/apiserver.crt --server={plane.url} --request-timeout=5s get ns default"""
    flags = f"""--cert-dir {certs} --secure-port {plane.port} --etcd-servers {etcd_url} --authorization-mode RBAC
        --service-account-issuer https://localhost --service-account-issuer {certs}/apiserver.crt
        --service-account-signing-key-file {certs}/apiserver.key --service-account-key-file {certs}/apiserver.key
        --service-account-signing-key-file {certs}/apiserver.key --disable-admission-plugins ServiceAccount
        --client-ca-file {certs}/client.crt --service-cluster-ip-range 10.0.0.0/24 --allow-privileged"""

    apiserver = plane.spawn("kube-apiserver", *flags.split())
    assert plane.spawn("kubectl", *readiness_check.split()).wait(TIMEOUT) == 1
    etcd = plane.spawn("etcd", "-data-dir", plane.data, "-wal-dir", "unused", "--listen-client-urls", etcd_url)
    wait_until(lambda: is_listening(plane.port))

    assert plane.admin.get("/readyz").status_code == 200
    assert plane.spawn("kubectl", *readiness_check.split()).wait(TIMEOUT) == 0
    assert plane.messages() == ""
    assert set(certs.iterdir()) == shared_files
    for process in map(psutil.Process, (apiserver.pid, etcd.pid)):
        assert process.children() == []
        assert {connection.laddr.ip for connection in process.net_connections()} == {"127.0.0.1"}


def assert_objects_survive_a_restart(plane: ControlPlane) -> None:
    for expected_status in (201, 409):
        apiserver = plane.start_apiserver()
        assert plane.admin.post(CONFIG_MAPS, json={"metadata": {"name": "kept"}}).status_code == expected_status
        apiserver.terminate()
        assert apiserver.wait(TIMEOUT) == 0


def test_objects_survive_a_restart(plane: ControlPlane) -> None:
    plane.start_etcd()
    assert_objects_survive_a_restart(plane)


@needs_etcd
def test_a_real_etcd_is_used_for_storage(etcd: Etcd, plane: ControlPlane) -> None:
    plane.etcd_url = etcd.endpoint
    assert_objects_survive_a_restart(plane)


def test_pending_requests_do_not_fail_the_stop(plane: ControlPlane) -> None:
    plane.start_etcd()
    apiserver = plane.start_apiserver()
    with closing(HTTPSConnection("127.0.0.1", plane.port, context=plane.tls)) as stalled:
        stalled.request("POST", CONFIG_MAPS, b"{", {"Content-Length": "100", "Content-Type": "application/json"})
        with plane.admin.stream("GET", f"{CONFIG_MAPS}?watch=true"):
            apiserver.terminate()
            assert apiserver.wait(ENVTEST_STOP_TIMEOUT) == 0


@pytest.mark.parametrize(
    ("flag", "message"),
    [
        ("--foo=true", "unknown flag: --foo"),
        ("--cors-allowed-origins=.*", "--cors-allowed-origins is not supported: crdkit sends no CORS headers"),
        (
            "--enable-admission-plugins=AlwaysPullImages",
            "these admission plugins are not implemented: AlwaysPullImages",
        ),
    ],
)
def test_start_up_errors_are_reported(plane: ControlPlane, flag: str, message: str) -> None:
    plane.start_etcd()
    assert plane.start_apiserver(flag).wait(TIMEOUT) == 1
    assert plane.messages() == f"crdkit envtest: kube-apiserver: error: {message}"


def test_the_version_is_printed(plane: ControlPlane) -> None:
    assert subprocess.check_output([plane.assets / "kube-apiserver", "--version"], text=True) == "Kubernetes v1.34.3\n"


def test_watches_end_after_the_min_request_timeout(plane: ControlPlane) -> None:
    plane.start_etcd()
    plane.start_apiserver("--min-request-timeout", "1")
    assert plane.admin.get(f"{CONFIG_MAPS}?watch=true").status_code == 200
    assert plane.messages() == ""


def test_output_has_no_instructions_for_a_terminal(plane: ControlPlane, capfd: pytest.CaptureFixture[str]) -> None:
    plane.start_etcd()
    apiserver = plane.start_apiserver()
    assert plane.admin.get("/readyz").status_code == 200
    apiserver.terminate()
    apiserver.wait(TIMEOUT)
    (line,) = capfd.readouterr().out.strip().splitlines()
    assert line.startswith("Serving Kubernetes 1.34 on ")


def test_direct_use_of_etcd_is_reported(plane: ControlPlane) -> None:
    plane.start_etcd()
    assert httpx2.get(f"{plane.etcd_url}/version").status_code == 501
    assert "only /health is served" in plane.messages()


def test_missing_kubectl_is_reported(plane: ControlPlane) -> None:
    assert plane.spawn("kubectl", "get", "pods").wait(TIMEOUT) == 127
    assert "not found on PATH" in plane.messages()


def test_damaged_cache_directory_is_repaired(tmp_path: Path) -> None:
    def contents() -> dict[Path, tuple[bytes, int]]:
        return {path: (path.read_bytes(), path.stat().st_mode) for path in tmp_path.rglob("*") if path.is_file()}

    directory = Assets("1.36").install(tmp_path)
    intact = contents()
    for damage in (
        (directory / "etcd").unlink,
        next(directory.glob("k8s/*/kube-apiserver")).unlink,
        lambda: (directory / "kube-apiserver").write_text(""),
        lambda: (directory / "kubectl").chmod(0o644),
    ):
        damage()
        assert Assets("1.36").install(tmp_path) == directory
        assert contents() == intact


@pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
def test_without_a_run_log_messages_go_to_the_test_process(tmp_path: Path) -> None:
    program = Assets("1.36").install(tmp_path) / "kube-apiserver"
    suite = "import subprocess, sys; subprocess.run(sys.argv[1], stderr=subprocess.DEVNULL)"
    command = [sys.executable, "-c", suite, program]
    output = subprocess.check_output(command, stderr=subprocess.STDOUT, text=True, start_new_session=True)
    assert "--etcd-servers must be specified" in output


def test_a_stand_in_exits_when_the_test_process_is_killed(plane: ControlPlane) -> None:
    command = ["/bin/sh", "-c", '"$0" "$1" & wait', plane.assets / "etcd", f"--listen-client-urls={plane.etcd_url}"]
    with subprocess.Popen(command) as suite:
        wait_until(lambda: is_listening(plane.etcd_port))
        suite.kill()
    wait_until(lambda: not is_listening(plane.etcd_port))


@pytest.mark.parametrize("flag", ["--audit-log-path", "--audit-policy-file"])
def test_nothing_is_audited_with_only_one_of_the_flags(plane: ControlPlane, tmp_path: Path, flag: str) -> None:
    content = "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata}]}" if "policy" in flag else ""
    (tmp_path / "audit").write_text(content)
    plane.start_etcd()
    apiserver = plane.start_apiserver(f"{flag}={tmp_path}/audit", "--etcd-prefix=/unused")
    assert plane.admin.get(CONFIG_MAPS).status_code == 200
    apiserver.terminate()
    assert apiserver.wait(TIMEOUT) == 0
    assert (plane.messages(), (tmp_path / "audit").read_text()) == ("", content)
