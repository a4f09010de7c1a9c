"""The warm-up after start-up."""

import subprocess
import sys

import pytest

pytestmark = pytest.mark.slow

SCRIPT = """
import asyncio, sys
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apiserver.warmup import warm_up
print("crdkit.cel.environment" in sys.modules)
asyncio.run(warm_up(DEFAULT))
print("crdkit.cel.environment" in sys.modules)
"""


def test_warm_up_loads_cel() -> None:
    result = subprocess.run([sys.executable, "-c", SCRIPT], capture_output=True, text=True, check=False)
    assert (result.stdout.split(), result.stderr) == (["False", "True"], "")
