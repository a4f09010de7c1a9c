"""A few histories of a CRD's versions on a real control plane."""

import pytest

from scripts.differential.servers import IS_AVAILABLE, RELEASE
from scripts.version_life import releases
from scripts.version_life.histories import NEW, OLD, History
from tests.support.programs import needs_helm, needs_kubectl
from tests.support.requirements import Requirement

SEEDS = range(7, 11)


def test_the_correct_webhooks_keep_every_value():
    for history in map(History, range(200)):
        for spec in history.resting:
            returned = history.convert(history.convert(spec, NEW), OLD)
            assert {name: value for name, value in spec.items() if value}.items() <= returned.items()
    assert any(History(seed).fault for seed in SEEDS)


@Requirement.CONTROL_PLANE.skip_unless(IS_AVAILABLE)
@needs_helm
@needs_kubectl
@pytest.mark.timeout(900)
def test_nothing_is_lost_and_nothing_stops_working():
    results = releases.run(RELEASE, [History(seed) for seed in SEEDS])
    assert {str(history): result for history, result in results.items() if result != releases.Result()} == {}
