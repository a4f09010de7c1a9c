"""Finds the bugs that a run without any fault or edit, a *reference*, shows by itself.

Other histories are compared with the reference, so they could never reveal what it gets wrong too. For example, Ceph's
CSI operator has left a finalizer on a ClientProfile in every run.
"""

from collections.abc import Iterator
from typing import Final

from crdkit.explore.transcripts.ignore import Ignore
from crdkit.explore.transcripts.output import describe_line, is_panic, logged_errors, root_cause, signature_of
from crdkit.explore.transcripts.requests import REPEATS, STREAMS
from crdkit.explore.transcripts.transcript import StepTranscript
from crdkit.explore.verdicts import activity, invariants, soundness
from crdkit.explore.verdicts.differences import WITH_DATA, Difference, recreated
from crdkit.explore.verdicts.rules import DifferenceRule
from crdkit.explore.verdicts.state import TranscriptStates

_FREQUENT: Final = 5
"""The number of times that an error must be logged to count as repeated.

A correct operator logs a few errors too, such as "the Secret is not there yet" with one or two retries. The number is a
guess that lies above that. An error that is logged less often is never reported as repeated.
"""
_REST_SECONDS: Final = 1.0
"""For how long after the last change of an object an error may still be part of the work in progress.

For example, a Deployment becomes ready, and a reconcile that began just before still logs "not ready". An error is
reported only if it is logged again later than this.
"""


def differences(states: TranscriptStates, position: int, ignore: Ignore) -> list[Difference]:
    """Return the crash, the stack traces, the failed requests and the unfinished work in one step of a reference.

    A failed step counts only if the operator has crashed or panicked, and the setup is not the likely cause. Other
    failures are left to `soundness`. A failed write counts at once. A failed read, or a failed connection to a pod,
    must recur. A claim, volume or Namespace that the operator has deleted and created again counts too.
    """
    if any(earlier.failure for earlier in states.transcript.steps[:position]):
        return []  # The run has only gone on to collect more problems of the setup.
    step = states.transcript.steps[position]
    state = states.steps[position]
    found = activity.stack_traces([step], ignore)
    if step.failure:
        # At the start, an exit may only mean that the setup lacks something.
        may_be_setup = not position or soundness.lacking_parts(states.transcript, step, ignore)
        if not may_be_setup and (step.failure.is_crash or is_panic(step.failure.message)):
            found.append(activity.failure_difference(step.failure))
        return found
    for request, seconds in activity.failed_requests(step, state).items():
        if seconds >= REPEATS or (request.is_write and request.target.subresource not in STREAMS):
            found.append(activity.request_difference(request, state))
    found += activity.endless_writes(step, state)
    found += activity.terminating_objects(state)
    found += activity.unfinished_handlers(state, states.before(position))
    found += invariants.violations(states.transcript.steps[: position + 1], states.steps[: position + 1])
    deletes = [request for request in step.requests if request.target.verb.startswith("delete") and request.changed]
    for replaced in recreated(state, states.before(position), states.before(position)):
        if (
            replaced.key
            and replaced.is_about(*WITH_DATA)
            and any(request.may_concern(replaced.key) for request in deletes)
        ):
            found.append(replaced)
    found += _repeated_errors(step, ignore)
    return found


def may_repeat_error(step: StepTranscript, ignore: Ignore) -> bool:
    """Return whether a frequent error has been logged again since the objects last changed, and may never stop.

    This is no verdict. It makes `waiting` keep the step open, so that `_repeated_errors` can see whether the error
    goes on.
    """
    for lines in logged_errors(step.output).values():
        if len(lines) >= _FREQUENT and lines[-1].seconds >= step.last_change and not ignore.matches_line(lines[-1]):
            return True
    return False


def _repeated_errors(step: StepTranscript, ignore: Ignore) -> Iterator[Difference]:
    """Yield the errors without a stack trace that the operator goes on logging after the objects have settled.

    Errors that end when the objects settle are normal: an operator often fails until a child is ready.
    """
    for lines in logged_errors(step.output).values():
        last = lines[-1]
        is_repeated = len(lines) >= _FREQUENT and len({int(line.seconds) for line in lines}) >= REPEATS
        is_late = last.seconds > step.last_change + _REST_SECONDS
        if is_repeated and is_late and not last.exception and not ignore.matches_line(last):
            text = describe_line(last)
            cause = root_cause(text)
            yield Difference(
                DifferenceRule.REPEATED_ERROR, None, text, signature=signature_of(cause), log_pattern=f"*{cause}"
            )
