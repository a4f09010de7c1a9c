"""Every case in ``passing.txt`` still matches its kube-apiserver recording."""

from __future__ import annotations

import pytest

from tests.compat import recorded
from tests.compat.case_files import CASES, load_cases
from tests.support.programs import INSTALL_HINT, KUBECTL_VERSIONS


@pytest.mark.timeout(900)
@pytest.mark.parametrize("run", recorded.runs(), ids=str)
def test_cases_that_passed_still_pass(run: recorded.Run) -> None:
    assert recorded.regressions(run) == []
    if run.kubectl_version not in KUBECTL_VERSIONS and any(case.uses_kubectl for case in load_cases(CASES, run.area)):
        pytest.skip(f"some cases need kubectl {run.kubectl_version}: {INSTALL_HINT}")
