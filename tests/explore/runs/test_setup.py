"""The releases of an upgrade."""

from pathlib import Path

import pytest

from crdkit.checkers.manifests.options import ReadOptions
from crdkit.explore.runs.setup import previous_pods
from crdkit.explore.scenario import ExploreError, Release, read
from tests.support.explore.kites import DEPLOYMENT


def test_the_previous_program_runs_only_in_the_previous_images() -> None:
    documents = read(DEPLOYMENT, Path(), ReadOptions())
    release, rules = previous_pods(documents, Release(documents), ["operator:*=old"])
    assert rules == ["operator:latest-previous=old"]
    assert release.manifests[0]["spec"]["template"]["spec"]["containers"][0]["image"] == "operator:latest-previous"
    with pytest.raises(ExploreError, match="no container of the previous release"):
        previous_pods(documents, Release(documents), ["other=old"])
