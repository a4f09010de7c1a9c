"""Private writes in a checkout whose owner or group is not that of the ordinary user who runs crdkit."""

import asyncio
import os
import tempfile
from pathlib import Path

import pytest

from crdkit.simulation.supervision.runtime import Runtime
from crdkit.simulation.supervision.specs import ContainerSpec
from tests.support.requirements import Requirement
from tests.support.simulation import private_machine
from tests.support.simulation.private_machine import FILES, ORDINARY_USER

pytestmark = pytest.mark.slow

CHECKOUTS = {
    "other-group": (ORDINARY_USER, 0, 0o750),
    "inherited-group": (ORDINARY_USER, 77, 0o2775),
    "other-owner": (77, ORDINARY_USER, 0o775),
    "read-only": (77, 77, 0o755),
}


async def run(script: str, keep: list[str]) -> str:
    runtime = await Runtime.start()
    await runtime.route_pods()
    network = await runtime.create_network("240.128.0.1", Path(tempfile.mkdtemp(dir=FILES / "pods")))
    spec = ContainerSpec(["sh", "-c", script], {"PATH": os.defpath}, "/", "pod", str(FILES / "pods"), keep=keep)
    with tempfile.TemporaryFile("w+") as output:
        container = await runtime.run(spec, network, output.fileno())
        await container.wait()
        output.seek(0)
        return output.read()


def write_to_checkouts() -> tuple[str, list[str]]:
    """Return the output of a program that replaces a file in each checkout, and the files that the machine then has."""
    script = ""
    for name, (user, group, mode) in CHECKOUTS.items():
        directory = FILES / name / "build/deep"
        directory.mkdir(parents=True)
        (directory / "old").touch()
        for path in (FILES / name, *(FILES / name).rglob("*")):
            os.chown(path, user, group)
            path.chmod(mode)
        script += f"cd {directory}; (rm -f old; touch new) 2> /dev/null; echo * $(stat -c %a .);"
    private_machine.become(ORDINARY_USER)
    (FILES / "pods").mkdir()
    output = asyncio.run(run(script, [str(FILES / name) for name in CHECKOUTS]))
    return output, [path.name for path in FILES.glob("*/build/deep/*")]


def test_private_write_works_wherever_the_user_may_write() -> None:
    if not private_machine.is_available():
        Requirement.ROOT.skip()
    output, files = private_machine.call(write_to_checkouts)
    assert output.splitlines() == ["new 750", "new 2775", "new 775", "old 755"]
    assert files == ["old"] * len(CHECKOUTS)
