"""The Jobs that the reference runs create and that do not last."""

from crdkit.explore.transcripts.histories import ReferenceRun
from crdkit.explore.transcripts.keys import key_of
from tests.support.explore.builders import evaluator_of, kite, make, request, step, transcript


def test_the_transient_jobs_are_those_that_the_operator_creates_for_the_samples_and_that_do_not_last() -> None:
    short, lasting, hook, cleanup = (make("Job", name) for name in ("short", "lasting", "hook", "cleanup"))
    creates = [request("create", job, 201) for job in (short, lasting)]
    first = step([kite(), lasting], deleted=[hook, short], requests=creates)
    second = step(index=2, deleted=[hook, short, lasting, cleanup], requests=[request("create", cleanup, 201)])
    assert evaluator_of([transcript(ReferenceRun(0), first, second)]).reference.transient_jobs(1) == {key_of(short)}
