"""What the reference runs show about an operator."""

from __future__ import annotations

import pytest

from crdkit.explore.traces.histories import ReferenceRun
from crdkit.explore.traces.keys import key_of
from crdkit.explore.traces.requests import Request
from tests.explore.verdicts.builders import evaluator_of, kite, make, pod, request, step, trace

JOB = make("Job")
CREATE = request("create", JOB, 201)


@pytest.mark.parametrize(
    ("requests", "is_unobserved"),
    [
        ([CREATE], True),
        ([request("get", JOB, 404), CREATE], True),
        ([CREATE, request("get", JOB)], False),
        ([request("watch", JOB), CREATE], False),
        ([CREATE, request("list", pod("Running"))], False),
        ([request("update", kite())], False),
    ],
)
def test_only_a_job_that_the_operator_creates_and_then_forgets_is_unobserved(
    requests: list[Request], is_unobserved: bool
) -> None:
    source = evaluator_of([trace(ReferenceRun(0), step([kite()], deleted=[JOB], requests=requests))])
    assert (key_of(JOB) in source.reference.unobserved_jobs()) == is_unobserved


def test_a_job_that_lasts_need_not_be_kept_running() -> None:
    source = evaluator_of([trace(ReferenceRun(0), step([kite(), JOB], requests=[CREATE]))])
    assert source.reference.unobserved_jobs() == []
