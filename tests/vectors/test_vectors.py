"""Every test vector must give kube-apiserver's result. ``python -m scripts.vectors DIR`` runs other vectors."""

from datetime import datetime
from pathlib import Path
from zoneinfo import ZoneInfo

import pytest

from crdkit.apimachinery.meta.version import DEFAULT, SUPPORTED, KubeVersion
from scripts.support.shared_data import CEL_CONFORMANCE
from scripts.vectors import files
from scripts.vectors.expressions import differences
from tests.support.requirements import Requirement

FILES = sorted(files.DATA.glob("*.jsonl"))
OTHER_VERSIONS = [kube for kube in SUPPORTED if kube != DEFAULT and str(kube) in files.recorded_versions()]
HAS_ZONE_HISTORY = bool(datetime(1900, 1, 1, tzinfo=ZoneInfo("Europe/Amsterdam")).utcoffset())
"""Some builds of the time zone database omit most history before 1970. kube-apiserver also depends on its host's."""
NEEDS_ZONE_HISTORY = {"time/tz-odd/053"}
KNOWN_DIFFERENCES = {
    ("1.38", "ops/index/070"): {"programError"},  # The message names another Go type.
    ("1.38", "ops/index/077"): {"programError"},
    ("1.38", "schema/wrongdata/016"): {"cost"},  # An optional selection that fails on invalid data costs one more.
}
"""The parts of a result that crdkit does not match, by version and vector."""


def load(path: Path) -> list[files.Vector]:
    if path == files.CONFORMANCE_RESULTS and not CEL_CONFORMANCE.is_dir():
        Requirement.MODULE_DATA.skip()
    return [vector for vector in files.load(path) if HAS_ZONE_HISTORY or vector["id"] not in NEEDS_ZONE_HISTORY]


def mismatches(vectors: list[files.Vector], kube: KubeVersion) -> dict[str, object]:
    found = {}
    for vector in vectors:
        expected = files.expected_result(vector, str(kube))
        if expected is None:
            continue
        parts = differences(vector, expected, kube)
        if parts.keys() != KNOWN_DIFFERENCES.get((str(kube), vector["id"]), set()):
            found[vector["id"]] = parts
    return found


@pytest.mark.slow
@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_results_match_kube_apiserver(path: Path) -> None:
    vectors = load(path)
    unrecorded = [vector["id"] for vector in vectors if not files.expected_result(vector, str(DEFAULT))]
    assert unrecorded == []
    assert mismatches(vectors, DEFAULT) == {}


@pytest.mark.slow
@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_results_that_depend_on_the_version(path: Path) -> None:
    versions = files.recorded_versions()
    vectors = [vector for vector in load(path) if any(vector.get(version) for version in versions)]
    for kube in OTHER_VERSIONS:
        assert mismatches(vectors, kube) == {}, kube
