"""A program gets the user, groups and capabilities of its security context, and cannot change the kernel's settings."""

import asyncio
import shutil
import tempfile
from pathlib import Path

import pytest

from crdkit.simulation.programs.network.node import detect_isolation
from crdkit.simulation.programs.sandboxes import security
from crdkit.testing import Server
from tests.support.requirements import Requirement
from tests.support.simulation.programs import (
    FOREVER,
    SCRATCH,
    Object,
    container_status,
    log,
    output,
    pod,
    python,
    resource,
    shell,
    wait_for_log,
)

pytestmark = pytest.mark.slow

needs_root = pytest.mark.usefixtures("owners")
ROOT = {"runAsUser": 0}
PRIVILEGED = ROOT | {"privileged": True}
SPILO = {"runAsUser": 101, "runAsGroup": 103, "fsGroup": 103}
IN_SCRATCH = [{"name": "scratch", "mountPath": "/data"}]
DEFAULT_SET = 0xA80425FB
# Each attempt only opens a file, so it changes nothing even if it succeeds.
OPEN_SETTINGS = """
import os, subprocess, sys
subprocess.run(sys.argv[1], shell=True, stderr=subprocess.DEVNULL)
names = ["/proc/sys/vm/max_map_count", "/proc/sysrq-trigger", "/proc/irq/default_smp_affinity", "/sys/bus/cpu/uevent"]
for name in [*names, "/tmp/new/sys/vm/max_map_count", "/tmp/new/bus/cpu/uevent"]:
    try:
        os.close(os.open(name, os.O_WRONLY))
        print("opened", name)
    except OSError:
        pass
print([name for name in names if os.path.exists(name) and not os.statvfs(name).f_flag & os.ST_RDONLY])
"""


@pytest.fixture(scope="module")
def owners(tmp_path_factory: pytest.TempPathFactory) -> None:
    """Skip the test unless the files in volumes can have owners."""
    if not asyncio.run(detect_isolation(tmp_path_factory.mktemp("pods"))).has_owners:
        Requirement.ROOT.skip()


@pytest.mark.parametrize(
    ("pod_context", "context", "expected"),
    [
        ({"runAsUser": 101, "runAsGroup": 103}, {}, "101 103"),
        ({"runAsUser": 101, "runAsGroup": 103}, {"runAsUser": 7}, "7 103"),
        ({}, {"runAsUser": 1000660000}, "1000660000 0"),
        ({"runAsNonRoot": True}, {}, "65532 65532"),
        ({"runAsNonRoot": True}, {"runAsNonRoot": False, "runAsUser": 0}, "0 0"),
    ],
)
def test_user_and_group(cluster: Server, pod_context: Object, context: Object, expected: str) -> None:
    container = shell("id -un > /dev/null && id -gn > /dev/null && echo $(id -u) $(id -g)", securityContext=context)
    assert output(cluster, pod(container, securityContext=pod_context)) == f"{expected}\n"


def test_root_is_rejected_by_run_as_non_root(cluster: Server) -> None:
    cluster.apply(pod(shell("echo ran", securityContext=ROOT), securityContext={"runAsNonRoot": True}))
    container_status(cluster, lambda status: "breaks non-root policy" in status["state"]["waiting"].get("message", ""))
    assert log(cluster) == ""


@pytest.mark.parametrize(
    ("context", "effective", "bounding"),
    [
        (ROOT, DEFAULT_SET, DEFAULT_SET),
        (ROOT | {"capabilities": {"drop": ["ALL"]}}, 0, 0),
        (ROOT | {"capabilities": {"drop": ["all"], "add": ["SETUID"]}}, 0x80, 0x80),
        (ROOT | {"capabilities": {"drop": ["CHOWN"], "add": ["NET_ADMIN", "UNKNOWN"]}}, 0xA80435FA, 0xA80435FA),
        ({"runAsUser": 1}, 0, DEFAULT_SET),
        ({"runAsUser": 1, "capabilities": {"drop": ["ALL"], "add": ["CHOWN"]}}, 0, 1),
    ],
)
def test_capabilities(cluster: Server, context: Object, effective: int, bounding: int) -> None:
    container = shell("grep ^Cap /proc/self/status | cut -f2", securityContext=context)
    found = [int(line, 16) for line in output(cluster, pod(container)).split()]
    assert found == [0, effective, effective, bounding, 0]


@pytest.mark.parametrize(("dropped", "expected"), [([], "opened"), (["NET_RAW"], "PermissionError")])
def test_capabilities_apply_to_the_network_of_the_pod(cluster: Server, dropped: list[str], expected: str) -> None:
    script = "from socket import *; socket(AF_INET, SOCK_RAW, IPPROTO_ICMP); print('open' + 'ed')"
    assert expected in output(cluster, pod(python(script, securityContext=ROOT | {"capabilities": {"drop": dropped}})))


@pytest.mark.parametrize(("context", "flag"), [({}, "0"), ({"allowPrivilegeEscalation": False}, "1")])
def test_privilege_escalation(cluster: Server, context: Object, flag: str) -> None:
    assert output(cluster, pod(shell("grep NoNewPrivs /proc/self/status", securityContext=context))).split()[1] == flag


@pytest.mark.parametrize(
    "attempt",
    [
        "",
        "for path in /proc/sys /proc/irq /proc/sysrq-trigger /sys; do mount -o remount,bind,rw $path; done",
        "umount -l /proc/sys /proc/irq /proc/sysrq-trigger /sys",
        "mkdir /tmp/new; mount --bind /proc /tmp/new",
        "mkdir /tmp/new; mount -t sysfs none /tmp/new",
    ],
)
def test_privileged_container_cannot_change_the_kernel(cluster: Server, attempt: str) -> None:
    assert output(cluster, pod(python(OPEN_SETTINGS, attempt, securityContext=PRIVILEGED))) == "[]\n"


def test_privileged_container_can_mount_but_gets_no_new_proc(cluster: Server) -> None:
    script = "for type in tmpfs proc; do unshare -mpf mount -t $type none /tmp 2> /dev/null && echo $type; done"
    assert output(cluster, pod(shell(script, securityContext=PRIVILEGED))) == "tmpfs\n"


def test_volume_in_sys_is_writable_and_the_rest_is_not(cluster: Server) -> None:
    mounts = [{"name": "scratch", "mountPath": "/sys/fs/volume"}]
    container = python(OPEN_SETTINGS, "touch /sys/fs/volume/a && echo volume", volumeMounts=mounts)
    assert output(cluster, pod(container, volumes=[SCRATCH])) == "volume\n[]\n"


def test_init_container_fails_to_set_a_sysctl(cluster: Server) -> None:
    script = ": > /proc/sys/vm/max_map_count"  # This only opens the file.
    output(cluster, pod(shell("true"), initContainers=[shell(script, "sysctl", securityContext=PRIVILEGED)]))
    assert "Read-only file system" in log(cluster, query="container=sysctl")
    assert "/proc/sys and /sys stay read-only" in "".join(cluster.simulation.gaps())


def test_shared_memory_is_bounded_and_shared_by_the_pod(cluster: Server) -> None:
    fill = "head -c 40M /dev/zero > /dev/shm/{} && echo written"
    first = shell(fill.format("a"), "first")
    assert "No space left" in output(cluster, pod(shell(fill.format("b")), initContainers=[first]))
    assert output(cluster, pod(shell("ls /dev/shm; df -k /dev/shm"), "other")).split()[-5:-3] == ["65536", "0"]


def test_volume_replaces_shared_memory(cluster: Server) -> None:
    mounts = [{"name": "scratch", "mountPath": "/dev/shm"}]
    container = shell("head -c 65M /dev/zero > /dev/shm/a && echo written", volumeMounts=mounts)
    assert output(cluster, pod(container, volumes=[SCRATCH])) == "written\n"


def test_probes_and_hooks_have_the_identity_of_the_container(cluster: Server) -> None:
    report = "echo {} $(id -u) $(id -g) $(grep -E 'CapBnd|NoNewPrivs' /proc/self/status | cut -f2) > /proc/1/fd/1"
    container = shell(
        FOREVER,
        securityContext={"capabilities": {"drop": ["ALL"]}, "allowPrivilegeEscalation": False},
        lifecycle={"postStart": {"exec": {"command": ["sh", "-c", report.format("hook")]}}},
        readinessProbe={"exec": {"command": ["sh", "-c", report.format("probe")]}},
    )
    cluster.apply(pod(container, securityContext=SPILO))
    wait_for_log(cluster, "probe")
    assert log(cluster).splitlines()[:2] == [f"{name} 101 103 {'0' * 16} 1" for name in ("hook", "probe")]


def test_any_user_can_use_the_private_files_of_the_developer(
    cluster: Server, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)  # The checkout may belong to another user.
    (tmp_path / "code").write_text("code\n")
    (tmp_path / "code").chmod(0o600)
    container = python(
        "import os, sys; os.system(sys.argv[1])", f"cat {tmp_path}/code; touch ~/a && test -w . && echo ok"
    )
    assert output(cluster, pod(container, securityContext={"runAsNonRoot": True})) == "code\nok\n"


@needs_root
@pytest.mark.parametrize("target", ["/data", "{project}/new"])
def test_project_in_the_home_of_a_user_of_sudo(cluster: Server, monkeypatch: pytest.MonkeyPatch, target: str) -> None:
    build = Path(__file__).parents[4] / "build"
    build.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=build) as home, monkeypatch.context() as patch:
        project = Path(home, "project")
        project.mkdir()
        (project / "code").write_text("code\n")
        shutil.chown(home, 1234, 1234)
        patch.chdir(project)
        mounts = [{"name": "scratch", "mountPath": target.format(project=project)}]
        container = shell(f"cat {project}/code", volumeMounts=mounts)
        assert output(cluster, pod(container, securityContext=SPILO, volumes=[SCRATCH])) == "code\n"
        assert list(project.iterdir()) == [project / "code"]


@needs_root
def test_supplemental_groups(cluster: Server) -> None:
    container = shell("id -G", securityContext={"readOnlyRootFilesystem": True})
    context = SPILO | {"fsGroup": 7, "supplementalGroups": [9]}
    assert output(cluster, pod(container, securityContext=context)) == "103 7 9\n"
    assert cluster.simulation.gaps() == []


@needs_root
@pytest.mark.parametrize(
    ("context", "mode", "expected"),
    [
        ({"runAsUser": 101}, 0o400, "0:0 400 denied"),
        ({"runAsNonRoot": True}, 0o640, "0:0 640 denied"),
        ({"runAsUser": 101, "runAsGroup": 103}, 0o640, "0:0 640 denied"),
        ({"runAsUser": 101}, 0o640, "0:0 640 value"),
        ({"runAsUser": 101, "runAsGroup": 103}, 0o644, "0:0 644 value"),
        (SPILO, 0o400, "0:103 440 value"),
        ({}, 0o400, "0:0 400 value"),
    ],
)
def test_mode_of_a_secret(cluster: Server, context: Object, mode: int, expected: str) -> None:
    cluster.apply(resource("Secret", "a", stringData={"k": "value"}))
    volume = {"name": "a", "secret": {"secretName": "a", "defaultMode": mode, "items": [{"key": "k", "path": "in/k"}]}}
    mounts = [{"name": "a", "mountPath": "/a"}, {"name": "a", "mountPath": "/k", "subPath": "in/k"}]
    script = "for file in /a/in/k /k; do echo $(stat -Lc '%u:%g %a' $file; cat $file 2> /dev/null || echo denied); done"
    found = output(cluster, pod(shell(script, volumeMounts=mounts), securityContext=context, volumes=[volume]))
    assert found.splitlines() == [expected, expected]


@needs_root
@pytest.mark.parametrize(
    ("context", "expected"),
    [({"runAsNonRoot": True}, "0:0 644"), ({"runAsUser": 5}, "5:0 600"), (SPILO, "101:103 640")],
)
def test_owner_of_the_token(cluster: Server, context: Object, expected: str) -> None:
    script = "cd /var/run/secrets/kubernetes.io/serviceaccount; test -r token && stat -Lc '%u:%g %a' token"
    assert output(cluster, pod(shell(script), securityContext=context)) == f"{expected}\n"


def test_token_has_no_user_if_the_containers_differ() -> None:
    spec = {"containers": [{}], "initContainers": [{"securityContext": ROOT}], "securityContext": SPILO}
    assert security.owners_of(spec) == security.Owners(None, 103)


@needs_root
def test_containers_agree_on_the_owners_in_a_volume(cluster: Server) -> None:
    script = "cd /data; umask 077; echo root > root; echo given > given; chown 101 given"
    first = shell(script, "first", securityContext=ROOT, volumeMounts=IN_SCRATCH)
    second = shell("umask 077; echo other > /data/other", "second", volumeMounts=IN_SCRATCH)
    second["securityContext"] = {"runAsUser": 7}
    container = shell("cd /data; stat -c %u:%g given other root; cat * 2> /dev/null", volumeMounts=IN_SCRATCH)
    found = output(cluster, pod(container, initContainers=[first, second], securityContext=SPILO, volumes=[SCRATCH]))
    assert found.split() == ["101:103", "7:103", "0:103", "given"]


@needs_root
def test_new_working_directory_in_a_volume_belongs_to_root(cluster: Server) -> None:
    container = shell("stat -c %u .; touch file 2> /dev/null || echo rejected", volumeMounts=IN_SCRATCH)
    container |= {"workingDir": "/data/new/directory", "securityContext": {"runAsUser": 7}}
    assert output(cluster, pod(container, volumes=[SCRATCH])) == "0\nrejected\n"


@needs_root
@pytest.mark.parametrize(("policy", "mode"), [("Always", "660"), ("OnRootMismatch", "600")])
def test_fs_group_changes_the_files_of_a_claim(cluster: Server, policy: str, mode: str) -> None:
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    cluster.apply(resource("PersistentVolumeClaim", "data", spec=spec))
    volumes = [{"name": "scratch", "persistentVolumeClaim": {"claimName": "data"}}]
    mounts = [IN_SCRATCH[0] | {"subPath": "a/b"}]
    container = shell("umask 077; touch /data/file; stat -c %a /data/file", volumeMounts=mounts)
    context = SPILO | {"fsGroupChangePolicy": policy}
    modes = [output(cluster, pod(container, name, securityContext=context, volumes=volumes)) for name in "ab"]
    assert modes == ["600\n", f"{mode}\n"]


@needs_root
def test_parents_of_a_mount_inside_a_volume_belong_to_root(cluster: Server) -> None:
    mounts = [*IN_SCRATCH, {"name": "inner", "mountPath": "/data/conf/inner"}]
    script = "stat -c '%u %a' /data/conf; touch /data/conf/a 2> /dev/null || echo denied; touch /data/a && echo written"
    container = shell(script, volumeMounts=mounts, securityContext={"runAsUser": 1000})
    volumes = [SCRATCH, {"name": "inner", "emptyDir": {}}]
    assert output(cluster, pod(container, volumes=volumes)) == "0 755\ndenied\nwritten\n"


@needs_root
def test_program_that_changes_its_user_can_be_stopped_gracefully(cluster: Server) -> None:
    script = """
import os, signal, time
os.setuid(7)
signal.signal(signal.SIGTERM, lambda *_: os._exit(42))
open("/tmp/unhealthy", "w")
time.sleep(600)
"""
    probe = {"exec": {"command": ["test", "!", "-e", "/tmp/unhealthy"]}, "periodSeconds": 1, "failureThreshold": 1}
    context = {"capabilities": {"drop": ["ALL"], "add": ["SETUID"]}}
    output(cluster, pod(python(script, securityContext=context, livenessProbe=probe)))
    assert container_status(cluster, bool)["state"]["terminated"]["exitCode"] == 42
