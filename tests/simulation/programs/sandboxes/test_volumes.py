"""The volumes of a pod that runs programs."""

from collections.abc import Iterable
from pathlib import Path

import pytest

from crdkit.simulation.programs.sandboxes import volumes
from crdkit.simulation.programs.sandboxes.mounts import mounts_of
from crdkit.testing import Server
from scripts.support.certificate_authority import CertificateAuthority
from scripts.support.waiting import wait_until
from tests.support.simulation.cluster import messages
from tests.support.simulation.programs import SCRATCH, container_status, output, pod, resource, shell, wait_for_log


@pytest.mark.parametrize("name", ["../escaped", "a/../../../escaped", "{tmp}/escaped"])
def test_key_cannot_leave_its_volume(tmp_path: Path, name: str) -> None:
    (tmp_path / "volume").mkdir()
    with pytest.raises(ValueError, match="leads out of its volume"):
        volumes.write(tmp_path / "volume", {name.format(tmp=tmp_path): volumes.File(b"", 0o644)})
    assert list(tmp_path.rglob("*")) == [tmp_path / "volume"]


def test_write_replaces_the_files(tmp_path: Path) -> None:
    volumes.write(tmp_path, {"a": volumes.File(b"1", 0o644), "old/b": volumes.File(b"", 0o644)})
    volumes.write(tmp_path, {"a": volumes.File(b"2", 0o4755)})
    assert ((tmp_path / "a").read_text(), (tmp_path / "a").stat().st_mode & 0o7777) == ("2", 0o755)
    assert {path.name for path in tmp_path.iterdir()} == {"a", "..data", (tmp_path / "..data").readlink().name}


@pytest.mark.parametrize(
    "part", [{"subPath": "link/new"}, {"subPathExpr": "$(UP)/new"}, {"subPathExpr": "$(ROOT)/new"}]
)
def test_sub_path_cannot_leave_its_volume(tmp_path: Path, part: dict[str, str]) -> None:
    (tmp_path / "volume").mkdir()
    (tmp_path / "volume/link").symlink_to(tmp_path)
    container = {"volumeMounts": [{"name": "a", "mountPath": "/a"} | part]}
    by_name = {"a": volumes.Volume(tmp_path / "volume", is_read_only=False)}
    with pytest.raises(ValueError, match="leads out of its volume"):
        mounts_of(container, by_name, {"UP": "..", "ROOT": str(tmp_path)})
    assert not (tmp_path / "new").exists()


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
    assert output(cluster, pod(shell("echo ran", volumeMounts=mounts), initContainers=[first], volumes=[SCRATCH])) == ""
    terminated = container_status(cluster, bool)["state"]["terminated"]
    assert (terminated["exitCode"], terminated["reason"]) == (128, "StartError")
    assert "behind a symbolic link" in terminated["message"]
    assert not (tmp_path / "new").exists()


def test_host_path_is_empty(cluster: Server, tmp_path: Path) -> None:
    volume = {"name": "host", "hostPath": {"path": str(tmp_path)}}
    output(
        cluster, pod(shell("touch /host/new", volumeMounts=[{"name": "host", "mountPath": "/host"}]), volumes=[volume])
    )
    assert not (tmp_path / "new").exists()
    assert "hostPath" in cluster.simulation.gaps()[0]


@pytest.mark.parametrize(("paths", "message"), [(["d", "d/e"], "File exists"), (range(100), "at most 8 MiB")])
def test_volume_that_cannot_be_written(cluster: Server, paths: Iterable[object], message: str) -> None:
    cluster.apply(resource("ConfigMap", "a", data={"k": "x" * 100_000}))
    volume = {"name": "a", "configMap": {"name": "a", "items": [{"key": "k", "path": str(path)} for path in paths]}}
    cluster.apply(pod(shell("true", volumeMounts=[{"name": "a", "mountPath": "/a"}]), volumes=[volume]))
    (reported,) = wait_until(lambda: messages(cluster, "FailedMount"))
    assert message in reported
    assert container_status(cluster, bool)["state"] == {"waiting": {"reason": "ContainerCreating"}}


def test_secret_is_updated_in_a_running_pod(cluster: Server) -> None:
    container = shell("while sleep 0.05; do cat /a/k; done", volumeMounts=[{"name": "a", "mountPath": "/a"}])
    cluster.apply(pod(container, volumes=[{"name": "a", "secret": {"secretName": "a"}}]))
    for value in ("one", "two"):
        cluster.apply(resource("Secret", "a", stringData={"k": value}))
        wait_for_log(cluster, value)


def test_volume_keeps_its_files_if_its_source_is_deleted(cluster: Server) -> None:
    cluster.apply([resource("ConfigMap", name, data={"k": name}) for name in "ab"])
    container = shell("while sleep 0.05; do echo $(cat /a/k /b/k); done")
    container["volumeMounts"] = [{"name": name, "mountPath": f"/{name}"} for name in "ab"]
    cluster.apply(pod(container, volumes=[{"name": name, "configMap": {"name": name}} for name in "ab"]))
    wait_for_log(cluster, "ab")
    cluster.delete("ConfigMap", "a")
    cluster.apply(resource("ConfigMap", "b", data={"k": "new"}))
    wait_for_log(cluster, "anew")
    assert "FailedMount" in [event["reason"] for event in cluster.list("Event")]


def test_claim_outlives_its_pod(cluster: Server) -> None:
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    cluster.apply(resource("PersistentVolumeClaim", "data", spec=spec))
    container = shell("echo x >> /data/file; cat /data/file", volumeMounts=[{"name": "a", "mountPath": "/data"}])
    volume = {"name": "a", "persistentVolumeClaim": {"claimName": "data"}}
    assert [output(cluster, pod(container, name, volumes=[volume])) for name in "ab"] == ["x\n", "x\nx\n"]
    volume["persistentVolumeClaim"] = {"claimName": "data", "readOnly": True}
    assert "Read-only file system" in output(cluster, pod(container, volumes=[volume]))


def trust_bundle(name: str, certificates: str, **labels: str) -> dict[str, object]:
    return {
        "apiVersion": "certificates.k8s.io/v1",
        "kind": "ClusterTrustBundle",
        "metadata": {"name": name, "labels": labels},
        "spec": {"signerName": name.rpartition(":")[0].replace(":", "/"), "trustBundle": certificates},
    }


def pod_with_trust_bundles(script: str, *projections: dict[str, object]) -> dict[str, object]:
    sources = [{"clusterTrustBundle": {"path": str(index)} | source} for index, source in enumerate(projections)]
    container = shell(script, volumeMounts=[{"name": "a", "mountPath": "/a"}])
    return pod(container, volumes=[{"name": "a", "projected": {"sources": sources}}])


def test_trust_bundles_are_selected_and_merged(cluster: Server) -> None:
    first, second, third = (CertificateAuthority(name).bundle.decode() for name in "abc")
    cluster.apply(trust_bundle("example.com:signer:a", f"A comment\n{first}", live="yes"))
    cluster.apply(trust_bundle("example.com:signer:b", first + second, live="yes"))
    cluster.apply(trust_bundle("example.com:signer:c", third))
    cluster.apply(trust_bundle("example.com:signer-two:a", third, live="yes"))
    manifest = pod_with_trust_bundles(
        "for file in /a/*; do cat $file; printf ,; done",
        {"name": "example.com:signer:a"},
        {"signerName": "example.com/signer", "labelSelector": {"matchLabels": {"live": "yes"}}},
        {"signerName": "example.com/signer", "labelSelector": {}},
        {"signerName": "example.com/signer", "optional": True},
        {"name": "missing", "optional": True},
    )
    assert output(cluster, manifest).strip() == f"{first},{first}{second},{first}{second}{third},,,"


def test_pod_waits_for_its_trust_bundle_and_follows_it(cluster: Server) -> None:
    cluster.apply(pod_with_trust_bundles("while sleep 0.05; do cat /a/0; done", {"name": "roots"}))
    (reported,) = wait_until(lambda: messages(cluster, "FailedMount"))
    assert reported.endswith('clustertrustbundle.certificates.k8s.io "roots" not found')
    for name in "ab":
        certificate = CertificateAuthority(name).bundle.decode()
        cluster.apply(trust_bundle("roots", certificate))
        wait_for_log(cluster, certificate)
