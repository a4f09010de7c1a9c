"""The files that a program sees, and those that its pod must not change."""

from __future__ import annotations

import sys
from collections.abc import Iterable
from pathlib import Path

import pytest

from crdkit.simulation.programs import volumes
from crdkit.simulation.supervision.isolation import Mount
from crdkit.testing import Server
from tests.simulation.programs.conftest import container_status, output, pod, resource, shell, wait_for_log

SCRATCH = {"name": "scratch", "emptyDir": {}}


@pytest.mark.parametrize("name", ["../escaped", "a/../../../escaped", "{tmp}/escaped"])
def test_key_cannot_leave_its_volume(tmp_path: Path, name: str) -> None:
    (tmp_path / "volume").mkdir()
    with pytest.raises(ValueError, match="leads out of its volume"):
        volumes.write(tmp_path / "volume", {name.format(tmp=tmp_path): (b"", 0o644)})
    assert list(tmp_path.rglob("*")) == [tmp_path / "volume"]


def test_write_replaces_the_files(tmp_path: Path) -> None:
    volumes.write(tmp_path, {"a": (b"1", 0o644), "old/b": (b"", 0o644)})
    volumes.write(tmp_path, {"a": (b"2", 0o4755)})
    assert ((tmp_path / "a").read_text(), (tmp_path / "a").stat().st_mode & 0o7777) == ("2", 0o755)
    assert {path.name for path in tmp_path.iterdir()} == {"a", "..data", (tmp_path / "..data").readlink().name}


@pytest.mark.parametrize(
    "part", [{"subPath": "link/new"}, {"subPathExpr": "$(UP)/new"}, {"subPathExpr": "$(ROOT)/new"}]
)
def test_sub_path_cannot_leave_its_volume(tmp_path: Path, part: dict[str, str]) -> None:
    (tmp_path / "volume").mkdir()
    (tmp_path / "volume/link").symlink_to(tmp_path)
    container = {"volumeMounts": [{"name": "a", "mountPath": "/a"} | part]}
    with pytest.raises(ValueError, match="leads out of its volume"):
        list(
            volumes.mounts_of(
                container, {"a": Mount(str(tmp_path / "volume"), "")}, {"UP": "..", "ROOT": str(tmp_path)}
            )
        )
    assert not (tmp_path / "new").exists()


@pytest.mark.parametrize(
    "target",
    ["/", "/etc", "/etc/ld.so.preload", "/lib/x", "/usr/bin/env", "{app}/main.py", "{app}/json.py", "{app}", "{lib}"],
)
def test_mount_cannot_replace_code(tmp_path: Path, target: str) -> None:
    for directory in ("app", "volume"):
        (tmp_path / directory).mkdir()
    (tmp_path / "app/main.py").touch()
    mount = Mount(str(tmp_path / "volume"), target.format(app=tmp_path / "app", lib=Path(sys.prefix, "lib")))
    with pytest.raises(ValueError, match="could replace code"):
        list(volumes.protect([sys.executable, str(tmp_path / "app/main.py")], [mount]))


@pytest.mark.parametrize(("name", "mode"), [("there", 0o644), ("module.py", 0o644), ("kubectl", 0o755)])
def test_volume_cannot_add_code_to_an_unknown_directory(tmp_path: Path, name: str, mode: int) -> None:
    (tmp_path / "there").touch()
    (source := tmp_path / "source").touch(mode)
    with pytest.raises(ValueError, match="could replace code"):
        list(volumes.protect(["/bin/sh"], [Mount(str(source), str(tmp_path / name), is_read_only=True)]))
    assert not list(volumes.protect(["/bin/sh"], [Mount(str(source), f"/scripts/{name}", is_read_only=True)]))


def test_program_stays_visible_below_a_mount(tmp_path: Path) -> None:
    (program := tmp_path / "app").mkdir()
    kept = volumes.protect(["/bin/sh", str(program)], [Mount(str(program), str(tmp_path))])
    assert list(kept) == [Mount(str(program), str(program))]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("--dir=/certs", "--dir=/A"),
        ("/certs/tls.crt,/certs/ca/ca.crt", "/A/tls.crt,/B/ca.crt"),
        ("file:///certs/a", "file:///A/a"),
        ("/certs2 /other/certs https://certs/", "/certs2 /other/certs https://certs/"),
    ],
)
def test_rewrite(text: str, expected: str) -> None:
    assert volumes.rewrite(text, [Mount("/A", "/certs"), Mount("/B", "/certs/ca")]) == expected


def test_volumes_appear_at_their_paths_and_nowhere_on_the_machine(cluster: Server, tmp_path: Path) -> None:
    cluster.apply([resource("ConfigMap", "a", data={"k": "one "}), resource("Secret", "a", stringData={"k": "two "})])
    projected = [{"secret": {"name": "a", "items": [{"key": "k", "path": "deep/k"}]}}]
    projected += [{"downwardAPI": {"items": [{"path": "name", "fieldRef": {"fieldPath": "metadata.name"}}]}}]
    specs = [SCRATCH, {"name": "a", "configMap": {"name": "a"}}, {"name": "b", "projected": {"sources": projected}}]
    mounts = [{"name": "a", "mountPath": "/config.yaml", "subPath": "k"}, {"name": "b", "mountPath": f"{tmp_path}/b"}]
    mounts += [shared := {"name": "scratch", "mountPath": "/etc/scratch"}]
    first = shell("printf 'zero ' > /etc/scratch/file", "first", volumeMounts=[shared])
    script = f"cat /etc/scratch/file /config.yaml {tmp_path}/b/deep/k {tmp_path}/b/name; touch {tmp_path}/b/x 2>&1"
    found = output(cluster, pod(shell(script, volumeMounts=mounts), initContainers=[first], volumes=specs))
    assert found.startswith("zero one two app")
    assert "Read-only file system" in found
    assert not any(map(Path.exists, (tmp_path / "b", Path("/etc/scratch"), Path("/config.yaml"))))


def test_mount_behind_a_link_creates_nothing(cluster: Server, tmp_path: Path) -> None:
    mounts = [{"name": "scratch", "mountPath": path} for path in ("/scratch", "/scratch/link/new")]
    first = shell(f"ln -s {tmp_path} /scratch/link", "first", volumeMounts=mounts[:1])
    found = output(cluster, pod(shell("echo ran", volumeMounts=mounts), initContainers=[first], volumes=[SCRATCH]))
    assert "behind a symbolic link" in found
    assert not (tmp_path / "new").exists()


def test_host_path_is_empty(cluster: Server, tmp_path: Path) -> None:
    volume = {"name": "host", "hostPath": {"path": str(tmp_path)}}
    output(
        cluster, pod(shell("touch /host/new", volumeMounts=[{"name": "host", "mountPath": "/host"}]), volumes=[volume])
    )
    assert not (tmp_path / "new").exists()
    assert "hostPath" in cluster.simulation.gaps()[0]


def test_mount_over_the_system_keeps_the_container_waiting(cluster: Server) -> None:
    cluster.apply(pod(shell("true", volumeMounts=[{"name": "scratch", "mountPath": "/usr/lib"}]), volumes=[SCRATCH]))
    container_status(cluster, lambda status: "could replace code" in status["state"]["waiting"]["message"])


@pytest.mark.parametrize(("paths", "message"), [(["d", "d/e"], "File exists"), (range(100), "at most 8 MiB")])
def test_volume_that_cannot_be_written(cluster: Server, paths: Iterable[object], message: str) -> None:
    cluster.apply(resource("ConfigMap", "a", data={"k": "x" * 100_000}))
    volume = {"name": "a", "configMap": {"name": "a", "items": [{"key": "k", "path": str(path)} for path in paths]}}
    cluster.apply(pod(shell("true", volumeMounts=[{"name": "a", "mountPath": "/a"}]), volumes=[volume]))
    cluster.simulation.advance(0)
    container_status(cluster, lambda status: message in status["state"]["waiting"]["message"])


def test_home_and_the_program_survive_a_volume_at_tmp(cluster: Server) -> None:
    container = shell("touch $HOME/a /tmp/b && echo done", volumeMounts=[{"name": "scratch", "mountPath": "/tmp"}])
    assert output(cluster, pod(container, volumes=[SCRATCH])) == "done\n"


def test_secret_is_updated_in_a_running_pod(cluster: Server) -> None:
    container = shell("while sleep 0.05; do cat /a/k; done", volumeMounts=[{"name": "a", "mountPath": "/a"}])
    cluster.apply(pod(container, volumes=[{"name": "a", "secret": {"secretName": "a"}}]))
    for value in ("one", "two"):
        cluster.apply(resource("Secret", "a", stringData={"k": value}))
        wait_for_log(cluster, value)


def test_claim_outlives_its_pod(cluster: Server) -> None:
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    cluster.apply(resource("PersistentVolumeClaim", "data", spec=spec))
    container = shell("echo x >> /data/file; cat /data/file", volumeMounts=[{"name": "a", "mountPath": "/data"}])
    volume = {"name": "a", "persistentVolumeClaim": {"claimName": "data"}}
    assert [output(cluster, pod(container, name, volumes=[volume])) for name in "ab"] == ["x\n", "x\nx\n"]
