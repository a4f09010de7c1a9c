"""Single runs of the operator."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import closing

import pytest

from crdkit.explore import run, scenario
from crdkit.explore.cluster import Cluster
from crdkit.explore.plan import Experiment, Target
from crdkit.explore.state import Masks
from crdkit.meta.version import DEFAULT
from tests.explore.test_explorer import OPERATOR, SCENARIO, WAIT

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs adoption of orphans")
SETUP = "setup: [{apiVersion: v1, kind: Secret, metadata: {name: old}}]\n"


@pytest.fixture(scope="module")
def learned(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[run.Context, Cluster]]:
    """Provide a cluster, and a context with the states of an undisturbed run."""
    path = tmp_path_factory.mktemp("explore") / "scenario.yaml"
    path.write_text(SETUP + SCENARIO + WAIT)
    context = run.Context(scenario.load([str(path)], DEFAULT), [*OPERATOR, "replace"], 2, Masks(["Secret: data"]))
    with Cluster(context.scenario, DEFAULT) as cluster, pytest.MonkeyPatch.context() as patch:
        patch.setattr(run, "REFERENCE_QUIET_SECONDS", run.QUIET_SECONDS)
        cluster.set_up(context.command)
        with closing(run.Run(context, cluster, print)) as reference:
            reference.reference()
        context.expected += map(context.masks.state, reference.result.snapshots)
        yield context, cluster


@pytest.mark.parametrize(("verb", "name"), [("create", "a"), ("delete", "old")])
def test_harm_long_after_a_lost_response_is_found(learned: tuple[run.Context, Cluster], verb: str, name: str) -> None:
    context, cluster = learned

    def retry_after_back_off(_step: int) -> None:
        cluster.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "duplicate"}})

    with closing(run.Run(context, cluster, on_wait=retry_after_back_off)) as faulty:
        faulty.experiment(Experiment("lost", 1, Target(verb, "", "secrets", "", "default", name), 1))
    assert faulty.result.fired
    assert list(map(str, faulty.result.differences)) == ["Secret default/duplicate: should not exist"]
