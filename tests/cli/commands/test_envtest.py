"""The ``crdkit envtest`` command."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import click
import pytest
from click.testing import CliRunner, Result

from crdkit.apimachinery.meta.version import DEFAULT, SUPPORTED
from crdkit.cli.main import main
from scripts.support.etcd import free_ports
from scripts.support.waiting import TIMEOUT, wait_until
from tests.support.testing.control_plane import is_listening

ENVTEST = (sys.executable, "-m", "crdkit", "envtest")


@pytest.fixture(autouse=True)
def isolated_home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("XDG_CACHE_HOME", raising=False)
    monkeypatch.delenv("ENVTEST_K8S_VERSION", raising=False)
    monkeypatch.chdir(tmp_path)


def envtest(*arguments: str) -> Result:
    return CliRunner().invoke(main, ["envtest", *arguments], catch_exceptions=False)


def assets(*options: str) -> Path:
    return Path(envtest("--path", *options).stdout.strip())


def test_each_configuration_has_its_own_directory() -> None:
    assert assets() == assets()
    assert len({assets(), assets("--controllers"), assets("--kube-version", "1.33")}) == 3
    assert {"etcd", "kube-apiserver", "kubectl"} <= {path.name for path in assets().iterdir()}


def test_simulation_turns_the_controllers_on() -> None:
    assert " --controllers " in (assets("--simulate") / "kube-apiserver").read_text()
    assert " --controllers " not in (assets("--simulate", "--no-controllers") / "kube-apiserver").read_text()


@pytest.mark.parametrize(
    ("pinned", "unknown", "served", "directory"),
    [
        ("1.31.x", "1.31", SUPPORTED[0].release, "1.31.0"),
        ("v1.24.2", "1.24.2", SUPPORTED[0].release, "1.24.2"),
        ("1.99.x!", "1.99", SUPPORTED[-1].release, "1.99.0"),
    ],
)
def test_an_unknown_release_is_served_as_the_nearest_with_one_warning(
    pinned: str, unknown: str, served: str, directory: str
) -> None:
    result = envtest("--path", "--kube-version", pinned)
    oldest = f"; the oldest supported version is {SUPPORTED[0]}" if served == SUPPORTED[0].release else ""
    assert result.stderr.splitlines() == [
        f"crdkit envtest: warning: crdkit does not know Kubernetes {unknown}, and emulates {served} instead{oldest}",
        f"crdkit envtest: serving Kubernetes {served} from --kube-version",
    ]
    (script,) = Path(result.stdout.strip()).glob(f"k8s/{directory}-*/kube-apiserver")
    assert f"crdkit.cli.kube_apiserver {unknown} --no-controllers --" in script.read_text()


def test_the_version_comes_from_the_project(tmp_path: Path) -> None:
    (tmp_path / "Makefile").write_text("ENVTEST_K8S_VERSION = 1.34.1\n")
    result = envtest("--path")
    assert result.stderr == "crdkit envtest: serving Kubernetes 1.34.1 from ENVTEST_K8S_VERSION in Makefile\n"
    assert Path(result.stdout.strip()) == assets("--kube-version=1.34.1")


PARAMETERS = main.get_command(click.Context(main), "envtest").params
FILE_OPTIONS = [param.opts[0] for param in PARAMETERS if isinstance(param.type, click.Path)]


@pytest.mark.parametrize("separator", [" ", "="])
@pytest.mark.parametrize("option", sorted({"--audit-policy-file", "--token-file", *FILE_OPTIONS} - {"--trace-file"}))
def test_server_options_are_passed_on_with_absolute_paths(option: str, separator: str, tmp_path: Path) -> None:
    policy = "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: None}]}"
    (tmp_path / "a=b").write_text("[]" if option == "--simulation-rules" else policy)
    script = (
        assets(*f"{option}{separator}a=b".split(), "--service-resolver", "a.b=c:1") / "kube-apiserver"
    ).read_text()
    assert f"{option}={tmp_path}/a=b --service-resolver a.b=c:1 " in script


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("", "expected either --path or a command"),
        ("go test", "unexpected extra arguments"),
        ("--path -- true", "expected either --path or a command"),
        ("--kube-version new -- true", "--kube-version: 'new' is not a Kubernetes version"),
        ("--controlers -- true", "No such option"),
        ("--port 1 -- true", "No such option"),
    ],
)
def test_usage_errors(arguments: str, message: str) -> None:
    result = envtest(*arguments.split())
    assert result.exit_code != 0
    assert message in result.output


@pytest.mark.slow
def test_messages_are_shown_once_and_the_exit_status_is_kept() -> None:
    result = envtest("--", "sh", "-c", '"$TEST_ASSET_KUBE_APISERVER"; "$KUBEBUILDER_ASSETS/kube-apiserver"; exit 7')
    (message,) = result.output.splitlines()[1:]
    assert message.startswith("crdkit envtest: kube-apiserver: error: --etcd-servers must be specified")
    assert result.exit_code == 7


@pytest.mark.slow
@pytest.mark.parametrize("script", ["true", '"$TEST_ASSET_ETCD" --listen-client-urls=x; true'])
def test_a_command_that_starts_no_api_server_fails_with_the_remedy(
    script: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "go.mod").touch()
    monkeypatch.chdir(tmp_path)
    result = envtest("--", "sh", "-c", script)
    assert result.exit_code == 1
    assert "DownloadBinaryAssets: os.Getenv" in result.output


@pytest.mark.slow
def test_an_early_failure_keeps_its_status_and_gets_no_advice() -> None:
    result = envtest("--", "sh", "-c", "exit 3")
    assert result.exit_code == 3
    assert result.output.splitlines()[1:] == ["crdkit envtest: the command failed without starting crdkit."]


@pytest.mark.slow
def test_a_downloaded_server_fails_the_command() -> None:
    download = 'chmod u+w "$KUBE_API_TEST_DIR/k8s" && mkdir "$KUBE_API_TEST_DIR/k8s/1.34.1-linux-amd64"'
    result = envtest("--allow-unused", "--", "sh", "-c", download)
    assert (result.exit_code, "Pass --kube-version 1.34.1." in result.output) == (1, True)


def test_a_permanent_directory_takes_and_keeps_no_download() -> None:
    versions = assets() / "k8s"
    assert not versions.stat().st_mode & 0o222
    versions.chmod(0o755)
    (versions / "1.99.0-linux-amd64").mkdir()
    assert [path.name.partition("-")[0] for path in (assets() / "k8s").iterdir()] == [f"{DEFAULT}.0"]


@pytest.mark.slow
def test_only_variables_that_kube_api_test_can_read_are_set() -> None:
    """The library casts each of its variables to the type of the setting, which works only for strings."""
    script = 'test "$(env | grep -o ^KUBE_API_TEST_[A-Z_]*)" = KUBE_API_TEST_DIR'
    assert envtest("--allow-unused", "--", "sh", "-c", script).exit_code == 0


@pytest.mark.slow
def test_an_unused_server_can_be_allowed() -> None:
    result = envtest("--allow-unused", "--", "true")
    assert (result.exit_code, result.output.splitlines()[1:]) == (0, [])


@pytest.mark.slow
def test_the_settings_of_go_are_kept(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GODEBUG", "http2client=0")
    assert envtest("--allow-unused", "--", "sh", "-c", 'test "${GODEBUG%=*}" = http2client=0,crdkit').exit_code == 0


@pytest.mark.slow
def test_a_signal_stops_the_command_and_its_servers() -> None:
    (port,) = free_ports(1)
    # The subshell outlives the command, so the server does not lose its parent.
    script = f'("$TEST_ASSET_ETCD" --listen-client-urls=http://127.0.0.1:{port}; true) & exec sleep 60'
    with subprocess.Popen([*ENVTEST, "--", "sh", "-c", script], start_new_session=True) as process:
        wait_until(lambda: is_listening(port))
        process.terminate()
        assert process.wait(TIMEOUT) == 128 + signal.SIGTERM
    wait_until(lambda: not is_listening(port))


@pytest.mark.slow
def test_killing_the_whole_process_group_leaves_no_traces(tmp_path: Path) -> None:
    (temporary := tmp_path / "tmp").mkdir()
    command = [*ENVTEST, "--", "sh", "-c", 'echo hunter2 > "${CRDKIT_ENVTEST_LOG%/*}/1.trace"; exec sleep 60']
    with subprocess.Popen(command, env=os.environ | {"TMPDIR": str(temporary)}, start_new_session=True) as process:
        try:
            (part,) = wait_until(lambda: list(temporary.glob("*/1.trace")))
        finally:
            os.killpg(process.pid, signal.SIGKILL)
    wait_until(lambda: not part.parent.exists())
