"""Each feature gate whose default has changed has a row in docs/reference/feature-gates.md."""

import re
from itertools import pairwise

from crdkit.apimachinery.meta.features import IMPLEMENTED_GATES
from crdkit.apimachinery.meta.version import SUPPORTED
from crdkit.apimachinery.scheme.feature_gates import is_enabled, known_gates
from scripts.support import ROOT

PAGE = (ROOT / "docs/reference/feature-gates.md").read_text(encoding="utf-8")
ROWS = re.findall(r"(?m)^\| `(\w+)` \| ([^|]+) \| ([^|]+) \|$", PAGE)


def changes() -> dict[str, str]:
    """Return the changes of each gate's default, such as ``on in 1.35, off in 1.35.4``. A new gate was off before."""
    releases = [kube._replace(patch=patch) for kube in SUPPORTED for patch in range(kube.patch + 1)]
    found: dict[str, list[str]] = {}
    for earlier, later in pairwise(releases):
        for name, gate in known_gates(later).items():
            if gate.default != is_enabled(name, earlier):
                state = "on" if gate.default else "off"
                found.setdefault(name, []).append(f"{state} in {later.release.removesuffix('.0')}")
    return {name: ", ".join(steps) for name, steps in found.items()}


def test_each_changed_default_has_a_row() -> None:
    without_effect = re.findall(r"`(\w+)`", PAGE.partition("## Without effect")[2])
    expected = changes()
    assert set(without_effect) <= expected.keys()
    expected = {name: default for name, default in expected.items() if name not in without_effect}
    assert {name: default for name, default, _ in ROWS} == expected, "update docs/reference/feature-gates.md"


def test_rows_say_which_gates_can_be_switched() -> None:
    switchable = {name for name, _, text in ROWS if text.startswith("Either value")}
    assert switchable == IMPLEMENTED_GATES & changes().keys()
