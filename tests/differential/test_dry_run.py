"""``crdkit validate --against cluster:`` has the verdicts of kubectl and Helm. ``make dry-run`` compares many more."""

import sys
from pathlib import Path

import pytest

from crdkit.checkers.manifests.find.sources import read_source
from crdkit.checkers.manifests.parse import documents
from scripts.control_plane.processes import control_plane
from scripts.differential.servers import IS_AVAILABLE, RELEASE
from scripts.dry_run.comparison import Comparison
from scripts.dry_run.verdicts import Tally, Verdict
from scripts.support import ROOT
from tests.support.checkers.repository import deployment, obj
from tests.support.programs import needs_helm, needs_kubectl
from tests.support.requirements import Requirement


@pytest.mark.timeout(600)
@Requirement.CONTROL_PLANE.skip_unless(IS_AVAILABLE)
@needs_kubectl
@needs_helm
def test_no_verdict_differs(tmp_path: Path) -> None:
    paths = ["shirts.yaml", "blue-shirt.yaml", "kopf-operator/rbac.yaml"]
    found = [item for path in paths for item in read_source(str(ROOT / "examples" / path))]
    manifests = [document.value for document in documents.objects(found)]
    manifests += [deployment(), obj("Service", "a", metadata={"namespace": "shop"}, spec={"ports": [{"port": 80}]})]
    with control_plane(RELEASE) as plane:
        comparison = Comparison(plane, tmp_path, [sys.executable, "-m", "crdkit"], seed=0)
        comparison.compare_spellings(100)
        comparison.compare_chart(ROOT / "tests/clients/workload_chart")
        comparison.compare_manifests(manifests)
    assert comparison.tally.differences == []
    assert min(comparison.tally.counts["both accept"], comparison.tally.counts["both reject"]) > 20


@pytest.mark.parametrize(
    ("real", "ours", "sort"),
    [
        (Verdict("invalid"), Verdict(), "false pass"),
        (Verdict(), Verdict("invalid"), "false error"),
        (Verdict("invalid"), Verdict(is_unchecked=True), "unchecked"),
        (Verdict('x is forbidden: User "alice" cannot get'), Verdict(), "false pass"),
        (Verdict("invalid"), Verdict("wrong"), "both reject"),
    ],
)
def test_the_comparison_notices_a_difference(real: Verdict, ours: Verdict, sort: str) -> None:
    tally = Tally()
    tally.add("a.yaml", real, ours)
    assert (dict(tally.counts), len(tally.differences)) == ({sort: 1}, sort.startswith("false"))
