"""The procedure of a history with a fault.

`histories.FAULT_TYPES` describes each type of fault. Most are injected into the server, and fire when the operator
sends the history's request. With ``rewind``, the restarted operator gets an outdated list, as it can from an API
server whose cache is behind.
"""

from typing import Final

from crdkit.apiserver.test_hooks.faults import Fault
from crdkit.apiserver.test_hooks.matching import RequestMatcher
from crdkit.explore.runs.attempt import SoleAttempt
from crdkit.explore.runs.run import Run
from crdkit.explore.transcripts.histories import InjectedFault
from crdkit.explore.transcripts.transcript import Phase

_REWIND_LAG_SECONDS: Final = 3.0
"""For how long a rewound operator has only the outdated list. It must start its controllers within that time."""


def inject(attempt: SoleAttempt, history: InjectedFault) -> None:
    """Follow the scenario with a fault in one of its steps. Raises `StepFailed` if the history ends early.

    The later steps are performed only if the fault has fired. With ``down``, the operator stays dead until the action
    of the next step has been performed.
    """
    if history.type == "rewind":
        _rewind(attempt, history)
        return
    run = attempt.run
    attempt.follow(history.step - 1)
    _arm(run, history)
    index = history.step
    if history.type == "down":
        attempt.perform(index, Phase.DOWN)
        attempt.wait()
        if not run.operator.has_met_fault:
            return
        index += 1
    attempt.perform(index, Phase.FAULT)
    run.operator.stays_down = False
    quiet = run.setup.timing.quiet
    if history.type == "lag":
        quiet += 2 * run.setup.timing.lag  # A pass takes time too, so the pause between two writes exceeds the lag.
    attempt.wait(quiet)
    run.server.faults.clear()
    if run.operator.has_met_fault:
        for later in range(index + 1, len(run.setup.scenario.steps)):
            attempt.perform(later, Phase.FAULT)
            attempt.wait()


def _arm(run: Run, history: InjectedFault) -> None:
    """Inject the fault of a history into a run that has reached its step."""
    matcher = RequestMatcher(**history.target._asdict(), user=history.user)
    if history.type == "lag":
        fault = Fault(_all_of_resource(history, "watch"), times=None, lag=run.setup.timing.lag)
    elif history.type == "error":
        fault = Fault(matcher, code=500, nth=history.number, changes_only=True)
    else:
        fault = Fault(matcher, drop=True, nth=history.number, changes_only=True)
    if history.type in ("kill", "down"):
        fault.on_drop = run.operator.kill
    run.operator.stays_down = history.type == "down"
    run.operator.fault = run.cluster.monitor.inject(fault)


def _rewind(attempt: SoleAttempt, history: InjectedFault) -> None:
    """Follow the scenario, and restart the operator with a view of the moment after an earlier step's action."""
    run = attempt.run
    attempt.follow(history.number - 1)
    attempt.perform(history.number)
    revision = run.cluster.monitor.revision
    attempt.wait_or_fail()
    attempt.follow(history.step, first=history.number + 1)
    conditions = run.setup.scenario.steps[history.step].conditions
    attempt.recorder.begin("the restart", Phase.FAULT, history.step, conditions)
    run.operator.fault = Fault(_all_of_resource(history, "list"), stale=str(revision))
    late_watch = Fault(_all_of_resource(history, "watch"), times=None, lag=_REWIND_LAG_SECONDS)
    run.operator.faults_at_restart = [run.operator.fault, late_watch]
    run.operator.kill()
    attempt.wait(run.setup.timing.quiet + _REWIND_LAG_SECONDS)


def _all_of_resource(history: InjectedFault, verb: str) -> RequestMatcher:
    """Return a matcher for all requests with a verb for the history's resource."""
    return RequestMatcher(verb=verb, group=history.target.group, resource=history.target.resource)
