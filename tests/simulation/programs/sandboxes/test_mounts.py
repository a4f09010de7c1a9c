"""The few rules for where a container may mount a volume, and what follows from its mounts."""

import sys
from pathlib import Path

import pytest

from crdkit.simulation.programs.sandboxes import mounts
from crdkit.simulation.programs.sandboxes.shared import rewrite
from crdkit.simulation.supervision.specs import Mount
from crdkit.testing import Server
from tests.support.simulation.programs import SCRATCH, Object, container_status, output, pod, shell


@pytest.mark.parametrize("target", ["/", "/usr", "/bin", "/usr/lib", "/dev", "/proc/sys"])
def test_mount_must_not_hide_the_system(target: str) -> None:
    with pytest.raises(ValueError, match="would hide the system"):
        mounts.check_system_stays_visible([Mount("", target)])


def test_other_mounts_are_allowed() -> None:
    targets = ["/library", "/tmp/certs", "/etc", "/usr/local/bin", "/usr/lib/plugins", "/dev/shm", "/host/proc"]
    assert mounts.check_system_stays_visible([Mount("", target) for target in targets]) is None


def test_program_files_include_its_interpreter(tmp_path: Path) -> None:
    (script := tmp_path / "main.py").touch()
    files = mounts.program_files([sys.executable, str(script), "--flag", "x" * 5000])
    assert {str(Path(sys.prefix).resolve()), str(tmp_path.resolve()), str(Path.cwd())} <= set(files)


@pytest.mark.parametrize(
    ("variables", "target", "home"),
    [
        ({}, "/home/app", "/home/app"),
        ({}, "/home/app/config", None),
        ({"HOME": "/data/home"}, "/data", "/data/home"),
        ({"HOME": "/tmp"}, "/data", "/tmp"),
        ({"HOME": "/root"}, "/data", None),
        ({"HOME": "/data/../root"}, "/data", None),
    ],
)
def test_home_is_never_a_directory_of_the_machine(variables: dict[str, str], target: str, home: str | None) -> None:
    assert mounts.home_directory(variables, [Mount("", target)]) == home


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("--dir=/certs", "--dir=/A"),
        ("/certs/tls.crt,/certs/ca/ca.crt", "/A/tls.crt,/B/ca.crt"),
        ("file:///certs/a", "file:///A/a"),
        ("/certs2 /other/certs https://certs/", "/certs2 /other/certs https://certs/"),
    ],
)
def test_paths_are_rewritten_without_namespaces(text: str, expected: str) -> None:
    assert rewrite(text, [Mount("/A", "/certs"), Mount("/B", "/certs/ca")]) == expected


def test_mount_over_the_system_keeps_the_container_waiting(cluster: Server) -> None:
    cluster.apply(pod(shell("true", volumeMounts=[{"name": "scratch", "mountPath": "/usr/lib"}]), volumes=[SCRATCH]))
    container_status(cluster, lambda status: "would hide the system" in status["state"]["waiting"]["message"])


def test_read_only_root_includes_home_but_not_a_volume_at_tmp(cluster: Server) -> None:
    container = shell(
        "touch $HOME/a 2> /tmp/a && echo home; cat /tmp/a", volumeMounts=[{"name": "scratch", "mountPath": "/tmp"}]
    )
    assert output(cluster, pod(container, "writable", volumes=[SCRATCH])) == "home\n"
    container["securityContext"] = {"readOnlyRootFilesystem": True}
    assert "Read-only file system" in output(cluster, pod(container, volumes=[SCRATCH]))
    assert cluster.simulation.gaps() == []


def test_working_directory_applies(cluster: Server) -> None:
    container = shell("pwd", volumeMounts=[{"name": "scratch", "mountPath": "/data"}])
    assert output(cluster, pod(container | {"workingDir": "/data/new"}, "a", volumes=[SCRATCH])) == "/data/new\n"
    read_only = container | {"workingDir": "/tmp/no/such", "securityContext": {"readOnlyRootFilesystem": True}}
    assert output(cluster, pod(read_only, "read-only", volumes=[SCRATCH])) == "/tmp/no/such\n"
    assert output(cluster, pod(container | {"workingDir": "/app"}, "b", volumes=[SCRATCH])) == "/app\n"
    assert output(cluster, pod(container, "c", volumes=[SCRATCH])) == f"{Path.cwd()}\n"
    assert cluster.simulation.gaps() == []


def test_paths_in_a_command_become_absolute(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("main.py").touch()
    Path("cmd").mkdir()
    words = mounts.with_absolute_paths(["main.py", "./cmd", ".", "cmd", "a/b", "x" * 5000])
    assert words == [f"{tmp_path}/main.py", f"{tmp_path}/cmd", str(tmp_path), "cmd", "a/b", "x" * 5000]


@pytest.mark.parametrize("directory", ["/", "/usr", "/var", "/tmp", "~", "~/.."])
def test_general_directory_is_not_shared(directory: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "home").mkdir()
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    monkeypatch.chdir(Path(directory).expanduser())
    assert mounts.shared_directories() == []


def test_program_changes_only_the_directory_of_crdkit(
    cluster: Server, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (project := tmp_path / "project").mkdir()
    monkeypatch.chdir(project)
    assert output(cluster, pod(shell("touch inside ../outside; ls .."))) == "outside\nproject\n"
    assert sorted(tmp_path.rglob("*")) == [project, project / "inside"]


@pytest.mark.parametrize(
    ("script", "fields", "hints"),
    [
        ("mkdir certificates", {"securityContext": {"readOnlyRootFilesystem": True}}, ["It has no workingDir"]),
        ("cat main.py", {"workingDir": "/app"}, ["It started in its workingDir"]),
        ("mkdir new", {"workingDir": "/app", "securityContext": {"readOnlyRootFilesystem": True}}, []),
        ("cat /no/such/file", {}, []),
    ],
)
def test_crash_in_an_unexpected_directory_gets_a_hint(
    cluster: Server, script: str, fields: Object, hints: list[str]
) -> None:
    output(cluster, pod(shell(script, **fields)))
    (report,) = cluster.simulation.last_output()
    assert [line.strip().partition(",")[0] for line in report.splitlines()[2:]] == hints


def test_own_clusters_are_hidden(cluster: Server, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / ".kube").mkdir()
    (tmp_path / ".kube/config").touch()
    monkeypatch.setenv("HOME", str(tmp_path))
    assert output(cluster, pod(shell(f"ls {tmp_path}/.kube; echo done"))) == "done\n"
