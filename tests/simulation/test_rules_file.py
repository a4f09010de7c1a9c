"""Rules for the simulation that come from a file."""

from pathlib import Path

import pytest

from crdkit.simulation.control_api import load_rules
from crdkit.simulation.simulation import Simulation
from crdkit.testing import Server
from tests.support.simulation.cluster import conditions, start

RULES = """
- {behavior: unready, image: "app:*"}
- {text: hello, pod: web}
- {command: [ls], stdout: file, pod: unused}
"""


@pytest.mark.slow
def test_rules_apply_and_survive_a_reset(tmp_path: Path) -> None:
    (tmp_path / "rules.yaml").write_text(RULES)
    with Server(simulation_rules=tmp_path / "rules.yaml") as server:
        server.reset()
        start(server, "Pod/web")
        assert conditions(server, "Pod/web")["Ready"] == "False/ContainersNotReady"
        assert server.request("GET", "/api/v1/namespaces/default/pods/web/log").body == "hello\n"
        assert server.simulation.gaps() == []
        server.reset()
        assert server.simulation.setup_warnings() == ["no pod matched the exec rule for pod=unused"]


@pytest.mark.parametrize(
    ("content", "message"),
    [
        ("behavior: fail", "expected a list of rules"),
        ("[{behavior: fail}, {behavior: fial}]", "rule 2: 'fial' is not one of"),
        ("[{behavior: fail, text: a}]", "rule 1: unknown field 'text'"),
        ("[{port: 80, localPort: 22}]", "rule 1: expected one of behavior, text"),
        ("[{text: 1}]", "text must be of type str"),
    ],
)
def test_invalid_file(tmp_path: Path, content: str, message: str) -> None:
    (tmp_path / "rules.yaml").write_text(content)
    with pytest.raises(ValueError, match=message):
        load_rules(Simulation(), tmp_path / "rules.yaml")
