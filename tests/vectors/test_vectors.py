"""Every test vector must give kube-apiserver's result. ``python -m scripts.vectors DIR`` runs other vectors."""

from __future__ import annotations

from datetime import datetime
from pathlib import Path
from zoneinfo import ZoneInfo

import pytest

from crdkit.apimachinery.meta.version import DEFAULT, V1_33, V1_36, KubeVersion
from scripts.vectors.expressions import differences, load
from tests.support.requirements import Requirement
from tests.support.shared_data import SHARED

DATA = Path(__file__).parent / "data"
FILES = sorted(DATA.glob("*.jsonl"))
HAS_ZONE_HISTORY = bool(datetime(1900, 1, 1, tzinfo=ZoneInfo("Europe/Amsterdam")).utcoffset())
"""Some builds of the time zone database omit most history before 1970. kube-apiserver also depends on its host's."""
NEEDS_ZONE_HISTORY = {"time/tz-odd/053"}
BACKPORTED_TO_1_33 = {"cost/size-listeq-ios-max/001", "cost/size-mapv-ios-max/001"}
"""The build of 1.33 that was recorded used an int-or-string field's maxLength, which no upstream 1.33 release does."""


@pytest.mark.parametrize("kube", [pytest.param(V1_33, marks=pytest.mark.slow), V1_36], ids=str)
@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_results_match_kube_apiserver(path: Path, kube: KubeVersion) -> None:
    vectors = [vector for vector in load(path) if HAS_ZONE_HISTORY or vector["id"] not in NEEDS_ZONE_HISTORY]
    vectors = [vector for vector in vectors if kube != V1_33 or vector["id"] not in BACKPORTED_TO_1_33]
    assert {vector["id"]: found for vector in vectors if (found := differences(vector, kube))} == {}


def test_cel_conformance_suite() -> None:
    path = SHARED / "compat" / "cel" / "conformance.jsonl"
    if not path.exists():
        Requirement.SHARED_DATA.skip()
    assert [vector["id"] for vector in load(path) if differences(vector, DEFAULT)] == []
