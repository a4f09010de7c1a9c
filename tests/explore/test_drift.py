"""Deletions of the objects that an operator owns."""

from __future__ import annotations

import sys

import pytest

from tests.explore.conftest import differences, explore_kites

pytestmark = [pytest.mark.skipif(sys.platform != "linux", reason="needs orphans adopted"), pytest.mark.slow]


@pytest.mark.usefixtures("kites")
def test_objects_that_come_back_pass() -> None:
    assert explore_kites("drift")["summary"].endswith("drift: 2 of 2 tried: 2 passed\n0 findings\n")


@pytest.mark.usefixtures("kites")
def test_objects_that_stay_deleted_make_one_finding() -> None:
    report = explore_kites("drift", "no-drift")
    assert differences(report) == [["ConfigMap default/a: is missing"]]
    assert [each["id"] for each in report["groups"][0]["sameCause"]] == ["drift:StatefulSet:default/a"]
