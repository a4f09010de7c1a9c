"""The containers and networks of the runtime, and the file tree that a program sees."""

# ruff: noqa: ASYNC230, ASYNC240 (nothing else runs on the event loop)
import asyncio
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from pathlib import Path
from typing import Any

import psutil
import pytest

from crdkit.simulation.programs.sandboxes.mounts import mounts_of
from crdkit.simulation.programs.sandboxes.volumes import Volume
from crdkit.simulation.supervision import messages, pipes
from crdkit.simulation.supervision.isolation import helper_command
from crdkit.simulation.supervision.runtime import KILLED, PrivateNetwork, Runtime
from crdkit.simulation.supervision.specs import CAPABILITIES, ContainerSpec, Identity, Mount
from tests.support.programs import require_user_namespaces
from tests.support.requirements import Requirement

pytestmark = pytest.mark.slow

Shell = Callable[..., Awaitable[str]]
BUILD = Path(os.environ.get("TEST_BUILD_DIRECTORY") or Path(__file__).parents[3] / "build")
AS_ANOTHER_USER = (
    "test_writes_to_tmp_are_private_and_its_files_are_readable",
    "test_writes_to_the_machine_are_private",
    "test_only_a_shared_directory_can_be_changed",
    "test_missing_working_directory_is_created_privately",
    "test_read_only_root",
    "test_program_is_process_1_and_has_nothing_of_crdkit",
    "test_pods_reach_each_other_and_nothing_else",
)


@pytest.fixture
async def runtime() -> AsyncIterator[Runtime]:
    require_user_namespaces()
    runtime = await Runtime.start()
    await runtime.route_pods()
    yield runtime
    await runtime.close()


@pytest.fixture
async def network(runtime: Runtime, tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[PrivateNetwork]:
    network = await runtime.create_network("240.128.0.1", tmp_path_factory.mktemp("shm"))
    yield network
    await network.close()


@pytest.fixture
def in_tmp() -> Iterator[Path]:
    """Provide a directory below /tmp, wherever TMPDIR points."""
    with tempfile.TemporaryDirectory(dir="/tmp", prefix="a,b:") as directory:
        yield Path(directory)


@pytest.fixture
def outside_tmp() -> Iterator[Path]:
    """Provide a directory of the machine that is not a temporary one."""
    BUILD.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=BUILD) as directory:
        yield Path(directory)


def spec_for(script: str, staging: Path, **fields: Any) -> ContainerSpec:
    """Return a container that runs a script. Like that of a pod, it names the project among the files that it needs."""
    spec = ContainerSpec(["sh", "-c", script], {"PATH": os.defpath}, "/", "pod", str(staging), keep=[str(BUILD)])
    return spec._replace(**fields)


@pytest.fixture
def shell(runtime: Runtime, network: PrivateNetwork, tmp_path: Path) -> Shell:
    """Provide a function that runs a script in a new container, and returns its output."""

    async def run(script: str, **fields: Any) -> str:
        with tempfile.TemporaryFile() as output:
            container = await runtime.run(spec_for(script, tmp_path, **fields), network, output.fileno())
            await container.wait()
            output.seek(0)
            return output.read().decode()

    return run


async def test_writes_to_tmp_are_private_and_its_files_are_readable(shell: Shell, in_tmp: Path) -> None:
    (in_tmp / "old").write_text("machine\n")
    script = f"cd '{in_tmp}'; cat old; echo pod > old; echo new > new; cat old new"
    assert [await shell(script) for _ in range(2)] == ["machine\npod\nnew\n"] * 2
    assert {path.name: path.read_text() for path in in_tmp.iterdir()} == {"old": "machine\n"}


async def test_writes_to_the_machine_are_private(shell: Shell, outside_tmp: Path) -> None:
    (outside_tmp / "old").write_text("machine\n")
    directories = [Path(parent, outside_tmp.name) for parent in ("/", "/etc", "/usr/share", "/var", "/var/tmp", "/run")]
    script = f"cd {outside_tmp}; cat old; rm old; echo new > new; cat new"
    for directory in directories:
        script += f"; mkdir {directory} && echo private > {directory}/file && cat {directory}/file"
    assert [await shell(script) for _ in range(2)] == ["machine\nnew\n" + "private\n" * len(directories)] * 2
    assert list(outside_tmp.iterdir()) == [outside_tmp / "old"]
    assert [directory for directory in directories if directory.exists()] == []


async def test_only_a_shared_directory_can_be_changed(shell: Shell, outside_tmp: Path) -> None:
    (project := outside_tmp / "project").mkdir()
    (project / "link").symlink_to(outside_tmp)
    script = f"cd {project}; touch shared ../beside link/linked; ls .."
    assert await shell(script, shared_directories=[str(project)]) == "beside\nlinked\nproject\n"
    assert sorted(outside_tmp.rglob("*")) == [project, project / "link", project / "shared"]


async def test_mount_in_a_shared_directory_leaves_no_mount_point(
    shell: Shell, tmp_path: Path, outside_tmp: Path
) -> None:
    (outside_tmp / "old").mkdir()
    (volume := tmp_path / "volume").mkdir()
    fields = {"mounts": [Mount(str(volume), f"{outside_tmp}/new/data")], "shared_directories": [str(outside_tmp)]}
    assert await shell(f"cd {outside_tmp}; touch old/file new/data/file", **fields) == ""
    assert sorted(outside_tmp.rglob("*")) == [outside_tmp / "old", outside_tmp / "old/file"]
    assert list(volume.iterdir()) == [volume / "file"]


async def test_shared_directory_stays_shared_above_a_mount_point_that_it_has(
    shell: Shell, tmp_path: Path, outside_tmp: Path
) -> None:
    (outside_tmp / "config").mkdir()
    (volume := tmp_path / "volume").mkdir()
    fields = {"mounts": [Mount(str(volume), f"{outside_tmp}/config")], "shared_directories": [str(outside_tmp)]}
    assert await shell(f"cd {outside_tmp}; touch result config/file", **fields) == ""
    assert sorted(outside_tmp.rglob("*")) == [outside_tmp / "config", outside_tmp / "result"]


async def test_devices_can_be_written_but_not_changed(shell: Shell) -> None:
    script = "echo > /dev/zero && echo written; grep -c ' /dev/zero ro,' /proc/self/mountinfo"
    assert await shell(script) == "written\n1\n"


async def test_privileged_program_cannot_uncover_the_machine(shell: Shell, outside_tmp: Path) -> None:
    top = Path(*outside_tmp.parts[:2])
    script = f"umount -l {top} 2> /dev/null || echo locked; touch {outside_tmp}/file /proc/1/root{outside_tmp}/other"
    assert await shell(script, identity=Identity(0, 0, capabilities=CAPABILITIES)) == "locked\n"
    assert list(outside_tmp.iterdir()) == []


async def test_missing_working_directory_is_created_privately(shell: Shell, outside_tmp: Path) -> None:
    directory = f"/usr/share/{outside_tmp.name}/app"
    assert await shell("touch file; pwd; ls", working_directory=directory) == f"{directory}\nfile\n"
    assert not Path(directory).parent.exists()


WRITE_TO_MOUNTS = """
import os, pathlib, sys
from crdkit.simulation.supervision.linux import file_tree
from crdkit.system import namespaces
directory, staging = map(pathlib.Path, sys.argv[1:3])
namespaces.unshare(namespaces.Namespace.MOUNT)
namespaces.mount("tmpfs", directory / "deep/mount")
(directory / "deep/mount/old").touch()
if sys.argv[3] == "without":
    mount = namespaces.mount
    namespaces.mount = lambda name, *rest, **flags: mount(name.replace("overlay", "missing"), *rest, **flags)
if not os.fork():
    namespaces.unshare(namespaces.Namespace.MOUNT)
    tree = file_tree.FileTree(staging)
    tree.add_container_directories()
    tree.enter(directory)
    os.system("ls deep/mount; for path in new plain/new deep/mount/new; do touch $path 2> /dev/null && echo $path; done")
    os._exit(0)
os.wait()
print(*sorted(path.name for path in directory.rglob("*")))
"""


@pytest.mark.parametrize(("overlays", "writable"), [("with", "new\nplain/new\n"), ("without", "new\n")])
def test_what_cannot_be_private_is_read_only(tmp_path: Path, outside_tmp: Path, overlays: str, writable: str) -> None:
    require_user_namespaces()
    (outside_tmp / "deep/mount").mkdir(parents=True)
    (outside_tmp / "plain").mkdir()
    output = subprocess.check_output(
        [sys.executable, "-c", WRITE_TO_MOUNTS, outside_tmp, tmp_path, overlays], text=True
    )
    assert output == f"old\n{writable}deep mount old plain\n"


async def test_private_files_are_bounded(shell: Shell) -> None:
    assert (await shell("df -k /tmp")).split()[-5] == str(1024 * 1024)


def test_mount_below_tmp_stays_readable(in_tmp: Path) -> None:
    require_user_namespaces()
    code = (
        "import pathlib, sys; from crdkit.simulation.supervision.linux import file_tree\n"
        "from crdkit.system import namespaces\n"
        "namespaces.unshare(namespaces.Namespace.MOUNT); directory = pathlib.Path(sys.argv[1])\n"
        "namespaces.mount('tmpfs', directory); (directory / 'file').write_text('mounted')\n"
        "tree = file_tree.FileTree(directory); tree.add_container_directories(); tree.enter(directory)\n"
        "(directory / 'new').touch(); print((directory / 'file').read_text())"
    )
    assert subprocess.check_output([sys.executable, "-c", code, in_tmp], text=True) == "mounted\n"


async def test_read_only_root(shell: Shell, tmp_path: Path, outside_tmp: Path) -> None:
    (volume := tmp_path / "volume").mkdir()
    paths = f"/file /tmp/file /home/empty/file {outside_tmp}/file /data/file /dev/null"
    script = f"for path in {paths}; do (echo > $path) 2> /dev/null && echo $path; done"
    fields = {"mounts": [Mount(str(volume), "/data")], "empty_directories": ["/home/empty"]}
    assert (await shell(script, has_read_only_root=True, **fields)).split() == ["/data/file", "/dev/null"]
    assert list(outside_tmp.iterdir()) == []
    assert (await shell(script, **fields)).split() == paths.split()


async def test_no_mount_writes_to_the_machine(shell: Shell, tmp_path: Path, outside_tmp: Path) -> None:
    (project := outside_tmp / "project").mkdir()
    (project / "main.py").write_text("code\n")
    (volume := tmp_path / "volume").mkdir()
    (file := tmp_path / "file").write_text("mounted\n")
    inner = Mount(str(file), str(project / "new/GNUmakefile"))
    script = f"cd {project}; cat main.py new/GNUmakefile"
    assert await shell(script, mounts=[inner]) == "code\nmounted\n"
    mounts = [Mount(str(volume), str(outside_tmp)), inner]
    assert await shell(f"{script}; rm main.py", mounts=mounts, keep=[str(project)]) == "code\nmounted\n"
    assert sorted(outside_tmp.rglob("*")) == [project, project / "main.py"]


async def test_sub_path_cannot_become_a_link_after_its_check(shell: Shell, tmp_path: Path, in_tmp: Path) -> None:
    (volume := tmp_path / "volume").mkdir()
    container = {"volumeMounts": [{"name": "a", "mountPath": "/data", "subPath": "part"}]}
    mounts = mounts_of(container, {"a": Volume(volume, is_read_only=False)}, {})
    (volume / "part").rmdir()
    (volume / "part").symlink_to(in_tmp)
    with pytest.raises(OSError, match="leads out of its volume"):
        await shell("touch /data/file", mounts=mounts)
    assert list(in_tmp.iterdir()) == []


async def test_supervisor_keeps_no_file_of_the_machine(
    runtime: Runtime, network: PrivateNetwork, tmp_path: Path
) -> None:
    reader, writer = os.pipe()
    container = await runtime.run(spec_for("exec sleep 600", tmp_path), network, writer)
    try:
        targets = [str(path.readlink()) for path in Path(f"/proc/{container.pid}/fd").iterdir()]
    except PermissionError:
        Requirement.ROOT.skip()
    finally:
        container.send_signal(signal.SIGKILL)
        await container.wait()
        os.close(reader)
        os.close(writer)
    assert [target.partition(":")[0] for target in targets if target.startswith(("/", "socket"))] == ["socket"]


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has containers")
def test_forbidden_import_fails() -> None:
    code = "from crdkit.simulation.supervision.linux import container_init\n"
    code += "container_init._forbid_imports(); import colorsys"
    result = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=False)
    assert "No module named 'colorsys'" in result.stderr


async def test_volume_hides_the_links_of_the_machine(shell: Shell, tmp_path: Path, outside_tmp: Path) -> None:
    (outside_tmp / "link").symlink_to("/etc")
    (volume := tmp_path / "volume").mkdir()
    (file := tmp_path / "file").write_text("mounted")
    mounts = [Mount(str(volume), str(outside_tmp)), Mount(str(file), f"{outside_tmp}/link/file")]
    assert await shell(f"cat {outside_tmp}/link/file", mounts=mounts) == "mounted"


async def test_mount_replaces_a_file_of_the_other_type_in_tmp(shell: Shell, tmp_path: Path, in_tmp: Path) -> None:
    (in_tmp / "file").write_text("machine")
    (in_tmp / "directory").mkdir()
    (in_tmp / "other").write_text("other")
    (volume := tmp_path / "volume").mkdir()
    (volume / "key").write_text("mounted ")
    mounts = [Mount(str(volume), str(in_tmp / "file")), Mount(str(volume / "key"), str(in_tmp / "directory"))]
    assert await shell(f"cd '{in_tmp}'; cat file/key directory other", mounts=mounts) == "mounted mounted other"
    assert ((in_tmp / "file").read_text(), (in_tmp / "directory").is_dir()) == ("machine", True)


async def test_program_is_process_1_and_has_nothing_of_crdkit(shell: Shell) -> None:
    script = "echo $$ > /proc/1/fd/1; exec >> /proc/1/fd/1; grep -c PYTEST /proc/1/environ; echo /proc/[0-9]*"
    assert await shell(script) == "1\n0\n/proc/1\n"
    *descriptors, _, mask = (await shell("ls /proc/1/fd; grep SigIgn /proc/1/status")).split()
    assert descriptors == ["0", "1", "2"]
    # The C library's own signals are not among the valid ones. Its posix_spawn, which make uses, ignores them.
    assert [number for number in signal.valid_signals() if int(mask, 16) >> (number - 1) & 1] == []


@pytest.mark.parametrize(
    ("set_up", "wait", "status"),
    [
        ("pass", "time.sleep(0.3)", 0),
        ("signal.signal(15, lambda *_: sys.exit(3))", "time.sleep(60)", 3),
        ("signal.pthread_sigmask(signal.SIG_BLOCK, [15])", "sys.exit(signal.sigwait([15]))", 15),  # as in tini
    ],
)
async def test_program_gets_only_a_signal_that_it_handles(
    runtime: Runtime, network: PrivateNetwork, tmp_path: Path, set_up: str, wait: str, status: int
) -> None:
    code = f"import signal, sys, time; {set_up}; print(flush=True); {wait}"
    reader, writer = os.pipe()
    container = await runtime.run(spec_for("", tmp_path, arguments=[sys.executable, "-c", code]), network, writer)
    os.close(writer)
    await pipes.read(reader)
    container.send_signal(signal.SIGTERM)
    assert await container.wait() == status
    os.close(reader)


async def test_container_cannot_kill_a_program_without_a_handler(shell: Shell) -> None:
    assert await shell("kill 1; sh -c 'kill -KILL 1'; echo alive") == "alive\n"


def test_as_another_user_than_root(tmp_path: Path, outside_tmp: Path) -> None:
    require_user_namespaces()
    tests = [f"{__file__}::{name}" for name in AS_ANOTHER_USER]
    command = ["unshare", "-U", "--map-user=1000", "--map-group=1000", sys.executable, "-m", "pytest", *tests]
    result = subprocess.run(
        [*command, f"--basetemp={tmp_path}/inner", "-p", "no:cacheprovider"],
        env=os.environ | {"TEST_BUILD_DIRECTORY": str(outside_tmp)},  # The checkout may belong to a third user.
        capture_output=True,
        text=True,
        check=False,
    )
    assert f"{len(tests)} passed" in result.stdout, result.stdout


async def test_program_that_does_not_exist(runtime: Runtime, network: PrivateNetwork, tmp_path: Path) -> None:
    with pytest.raises(OSError, match="No such file"):
        await runtime.run(spec_for("", tmp_path)._replace(arguments=["/no/such/program"]), network, 2)


async def test_commands_end_with_their_caller_or_the_program(
    runtime: Runtime, network: PrivateNetwork, tmp_path: Path
) -> None:
    container = await runtime.run(spec_for("exec sleep 600", tmp_path), network, 2)
    with Path(os.devnull).open("r+b") as null:
        streams = [null.fileno()] * 3
        abandoned = container.execute(["sleep", "601"], streams, has_terminal=False)
        waiting = container.execute(["sleep", "602"], streams, has_terminal=False)
        assert await container.execute(["sh", "-c", "exit 3"], streams, has_terminal=False) == 3
        processes = psutil.Process(container.pid).children()
        assert len(processes) == 3
        abandoned.cancel()
        while all(process.is_running() for process in processes):  # noqa: ASYNC110
            await asyncio.sleep(0.01)
        assert not waiting.done()
    container.send_signal(signal.SIGKILL)
    assert (await container.wait(), await waiting) == (KILLED, KILLED)
    assert not any(process.is_running() for process in processes)


async def test_pods_reach_each_other_and_nothing_else(
    runtime: Runtime, network: PrivateNetwork, tmp_path: Path
) -> None:
    async def greet(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(writer.get_extra_info("peername")[0].encode())

    other = await runtime.create_network("240.128.0.2", tmp_path)
    await other.listen("0.0.0.0", 80, greet)
    reader, writer = await network.connect("240.128.0.2", 80)
    assert await reader.read() == b"240.128.0.1"
    writer.close()
    for address in ("127.0.0.1", "240.128.0.3", "192.0.2.1"):
        with pytest.raises(ConnectionRefusedError):
            await network.connect(address, 80)
    await other.close()


def test_runtime_exits_quietly_if_crdkit_stops_while_it_starts() -> None:
    require_user_namespaces()
    ours, theirs = messages.new_channel()
    ours.close()
    with theirs:
        command = helper_command("linux.runtime_process", str(theirs.fileno()), "")
        result = subprocess.run(command, pass_fds=[theirs.fileno()], capture_output=True, text=True, check=False)
    assert (result.returncode, result.stderr) == (0, "")
