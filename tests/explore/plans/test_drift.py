"""The changes that other clients make to the operator's objects."""

import pytest

from crdkit.explore.plans import drift
from crdkit.explore.plans.samples import Samples
from crdkit.explore.runs.setup import Setup
from crdkit.explore.scenario import Apply, Release, Scenario, Step
from crdkit.explore.transcripts.histories import ManualChange, ReferenceRun
from tests.support.explore.builders import evaluator_of, kite, make, request, step, transcript


@pytest.mark.parametrize(
    ("settings", "fields"),
    [
        ({}, ["image"]),
        ({"args": ["--port=80"]}, ["image", "args[0]"]),
        ({"env": [{"name": "A", "valueFrom": {}}, {"name": "B", "value": "b"}]}, ["image", "env[1].value"]),
    ],
)
def test_the_image_of_a_workload_is_changed_and_so_is_a_setting(settings: dict, fields: list[str]) -> None:
    workload = make("StatefulSet", spec={"template": {"spec": {"containers": [{"image": "kite:1"} | settings]}}})
    scenario = Scenario("scenario.yaml", [])
    scenario.steps.append(Step("apply", Apply([kite()])))
    created = step([kite(), workload], requests=[request("create", workload, 201)])
    reference = evaluator_of([transcript(ReferenceRun(0), created)]).reference
    planned = drift.plan(Samples(Setup(scenario, Release(scenario.setup)), reference), reference)
    assert [history.id for history in planned if isinstance(history, ManualChange)] == [
        f"drift:change:StatefulSet:default/a:spec.template.spec.containers[0].{field}" for field in fields
    ]
