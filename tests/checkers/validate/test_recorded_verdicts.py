"""Compares ``crdkit validate`` with the recorded verdicts of Helm and of the workload controllers."""

import base64
from pathlib import Path
from random import Random
from typing import Any

import pytest
import yaml

from tests.support.checkers.repository import write
from tests.support.cli.commands import crdkit
from tests.support.programs import needs_helm

pytestmark = pytest.mark.slow

GROUPS = yaml.safe_load(Path(__file__).with_name("recorded_verdicts.yaml").read_text(encoding="utf-8"))
CASES = [
    *(pytest.param("charts", name, marks=needs_helm) for name in GROUPS["charts"]["cases"]),
    *(("pods", name) for name in GROUPS["pods"]["cases"]),
]


def merged(base: Any, patch: Any) -> Any:
    """Merge mappings recursively. A null in ``patch`` removes its key from ``base``, or is kept if there is none."""
    if not (isinstance(base, dict) and isinstance(patch, dict)):
        return patch
    removed = {key for key, value in patch.items() if value is None and key in base}
    result = base | {key: merged(base.get(key), value) for key, value in patch.items()}
    return {key: value for key, value in result.items() if key not in removed}


def files_of(group: dict[str, Any], name: str) -> dict[str, Any]:
    case = group["cases"][name]
    inherited = files_of(group, case["like"]) if "like" in case else group["files"]
    return merged(inherited, case.get("files", {}))


def text_of(content: object) -> str:
    if content == "PADDING":
        return base64.urlsafe_b64encode(Random(0).randbytes(825_000)).decode()
    return content if isinstance(content, str) else yaml.safe_dump(content, sort_keys=False, width=1000)


@pytest.mark.parametrize(("group", "name"), CASES)
def test_the_verdict_is_that_of_the_real_tool(group: str, name: str) -> None:
    case = GROUPS[group]["cases"][name]
    write({file: text_of(content) for file, content in files_of(GROUPS[group], name).items()})
    arguments = ["validate", ".", "--kube-version=1.34.3"]
    if "lenient" in case:
        assert crdkit(*arguments).exit_code == 1
        arguments.append(case["lenient"])
    result = crdkit(*arguments)
    assert result.exit_code == (1 if "rejected" in case else 0), result.output
