"""The choice and the order of faults."""

from crdkit.explore.plans import faults
from crdkit.explore.transcripts.histories import ReferenceRun
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.requests import Request
from crdkit.explore.transcripts.transcript import StepTranscript, Transcript
from tests.support.explore.builders import config, evaluator_of, kite, make, request, secret, step

CREATE = request("create", secret(), 201)
PATCH = request("patch", config("1"))


def planned(*runs: list[StepTranscript]) -> list[str]:
    reference = evaluator_of([Transcript(ReferenceRun(number), steps) for number, steps in enumerate(runs)]).reference
    return [fault.id.removeprefix("faults:").replace(":default/a", "") for fault in faults.plan(reference)]


def with_requests(*requests: Request, changes: int = 9) -> list[StepTranscript]:
    return [step(index=0), step(requests=list(requests), changes=[(key_of(config("1")), changes)])]


def killed_at(*runs: list[StepTranscript]) -> list[str]:
    return [fault.removeprefix("kill:1:") for fault in planned(*runs) if fault.startswith("kill")]


def test_failed_requests_come_first_and_only_a_watched_resource_lags() -> None:
    steps = [*with_requests(PATCH, CREATE), step(index=2, requests=[])]
    steps[0].requests = [request("watch", secret())]
    assert planned(steps) == [
        "error:1:patch:configmaps:1",
        "error:1:create:secrets:1",
        *(f"{name}:1:create:secrets:1" for name in ("kill", "lost")),
        "lag:1:watch:secrets:1",
        "down:1:create:secrets:1",
        *(f"{name}:1:patch:configmaps:1" for name in ("kill", "lost", "down")),
    ]


def test_periodic_and_rare_updates_get_no_fault() -> None:
    assert killed_at(with_requests(PATCH, PATCH, changes=1)) == ["patch:configmaps:1"]
    assert killed_at(with_requests(PATCH, PATCH), with_requests(PATCH)) == ["patch:configmaps:1"]


def test_of_consecutive_updates_only_the_first_and_the_last_get_faults() -> None:
    assert killed_at(with_requests(PATCH, PATCH, PATCH, CREATE, PATCH)) == [
        "create:secrets:1",
        *(f"patch:configmaps:{number}" for number in (1, 3, 4)),
    ]


def test_a_rewind_goes_back_to_the_step_that_last_changed_an_object_which_exists_now() -> None:
    second = make("Kite", metadata={"uid": "second"})
    steps = [step(index=0), step([kite()]), step([], index=2), step([second], index=3), step([], index=4)]
    steps[0].requests = [request("list", kite())._replace(allows_stale=True)]
    assert [fault for fault in planned(steps) if fault.startswith("rewind")] == ["rewind:3:list:kites:2"]
