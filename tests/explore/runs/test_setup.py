"""The releases of an upgrade."""

from __future__ import annotations

import pytest

from crdkit.explore.runs.setup import previous_pods
from crdkit.explore.scenario import ExploreError, Release
from tests.support.explore.kites import DEPLOYMENT


def test_the_previous_program_runs_only_in_the_previous_images() -> None:
    release, rules = previous_pods([DEPLOYMENT], Release([DEPLOYMENT]), ["operator:*=old"])
    assert rules == ["operator:latest-previous=old"]
    assert release.manifests[0]["spec"]["template"]["spec"]["containers"][0]["image"] == "operator:latest-previous"
    with pytest.raises(ExploreError, match="no container of the previous release"):
        previous_pods([DEPLOYMENT], Release([DEPLOYMENT]), ["other=old"])
