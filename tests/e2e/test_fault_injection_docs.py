"""Run the kubectl commands in docs/guides/fault-injection.md."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

from crdkit.testing import Server
from tests.clients.binaries import layers


@pytest.mark.skipif(not layers(), reason="needs kubectl")
def test_commands_add_and_remove_a_fault(apiserver: Server) -> None:
    page = (Path(__file__).parents[2] / "docs/guides/fault-injection.md").read_text()
    script = re.findall(r"```sh\n(.*?)```", page, re.DOTALL)[-1].replace("kubectl", '"$0"')
    assert '"code":409' in subprocess.check_output(["sh", "-ec", script, layers()[-1].kubectl], text=True)
    assert apiserver.request("GET", "/crdkit/faults").body == {"items": []}
