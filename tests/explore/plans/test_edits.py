"""The order and the IDs of the edits."""

import pytest
import yaml

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.explore.plans import edits
from crdkit.explore.plans.samples import Samples
from crdkit.explore.runs.setup import Setup
from crdkit.explore.scenario import Apply, Release, Scenario, Step
from crdkit.explore.transcripts.histories import ReferenceRun
from tests.support.explore.builders import evaluator_of, make, step, transcript
from tests.support.explore.kites import CRD


def test_edits_of_immutable_fields_and_enums_take_turns_with_the_others() -> None:
    crd = yaml.safe_load(f"{CRD}              mode: {{type: string, enum: [A, B, C]}}")
    sample = make("Kite", spec={"lines": 1, "color": "gold", "mode": "A"})
    del sample["metadata"]["uid"]
    scenario = Scenario("scenario.yaml", [])
    scenario.steps.append(Step("apply", Apply([sample])))
    created = step([sample, make("PersistentVolumeClaim", spec={"storageClassName": "gold"})])
    reference = evaluator_of([transcript(ReferenceRun(0), created, crds=[crd])]).reference
    planned = edits.plan(Samples(Setup(scenario, Release(scenario.setup)), reference), reference, DEFAULT)
    fields = [edit.id.removeprefix("edits:Kite/a:set:spec.") for edit in planned.edits]
    assert fields[:4] == ["color", "mode", "annotations", "mode:2"]


@pytest.mark.parametrize(("cpu_seconds", "size"), [(0, 13), (0.5, 8), (10, 4)])
def test_a_slow_operator_gets_fewer_edits_at_once(cpu_seconds: float, size: int) -> None:
    scenario = Scenario("scenario.yaml", [])
    scenario.steps.append(Step("apply", Apply([make("Kite")])))
    reference = evaluator_of([transcript(ReferenceRun(0), step([make("Kite")]), cpu_seconds=cpu_seconds)]).reference
    assert edits.batch_size(Samples(Setup(scenario, Release(scenario.setup)), reference), reference) == size
