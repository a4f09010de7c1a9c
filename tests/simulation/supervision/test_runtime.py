"""The containers and networks of the runtime, and the file tree that a program sees."""

from __future__ import annotations

# ruff: noqa: ASYNC230, ASYNC240 (nothing else runs on the event loop)
import asyncio
import os
import subprocess
import sys
import tempfile
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from pathlib import Path
from typing import Any

import psutil
import pytest

from crdkit.simulation.supervision import messages
from crdkit.simulation.supervision.isolation import helper_command
from crdkit.simulation.supervision.runtime import KILLED, PrivateNetwork, Runtime
from crdkit.simulation.supervision.specs import ContainerSpec, Mount
from tests.support.programs import require_user_namespaces

Shell = Callable[..., Awaitable[str]]
AS_ANOTHER_USER = (
    "test_writes_to_tmp_are_private_and_its_files_are_readable",
    "test_read_only_root",
    "test_first_process_has_the_log_and_none_of_the_variables_of_crdkit",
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
    """Provide a directory of the machine that a container shares."""
    build = Path(__file__).parents[3] / "build"
    build.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=build) as directory:
        yield Path(directory)


def spec_for(script: str, staging: Path, **fields: Any) -> ContainerSpec:
    return ContainerSpec(["sh", "-c", script], {"PATH": os.defpath}, "/", "pod", str(staging), **fields)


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


async def test_private_files_are_bounded(shell: Shell) -> None:
    assert (await shell("df -k /tmp")).split()[-5] == str(1024 * 1024)


@pytest.mark.slow
def test_mount_below_tmp_stays_readable(in_tmp: Path) -> None:
    require_user_namespaces()
    code = (
        "import pathlib, sys; from crdkit.simulation.supervision.linux import file_tree, namespaces\n"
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


async def test_first_process_has_the_log_and_none_of_the_variables_of_crdkit(shell: Shell) -> None:
    assert await shell("echo log > /proc/1/fd/1; grep -c PYTEST /proc/1/environ >> /proc/1/fd/1") == "log\n0\n"


@pytest.mark.slow
def test_as_another_user_than_root(tmp_path: Path) -> None:
    require_user_namespaces()
    tests = [f"{__file__}::{name}" for name in AS_ANOTHER_USER]
    command = ["unshare", "-U", "--map-user=1000", "--map-group=1000", sys.executable, "-m", "pytest", *tests]
    result = subprocess.run(
        [*command, f"--basetemp={tmp_path}/inner", "-p", "no:cacheprovider"],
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
        await container.execute(["sh", "-c", "kill 1"], streams, has_terminal=False)
    assert (await container.wait(), await waiting) == (143, KILLED)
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
