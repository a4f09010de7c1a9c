"""The undisturbed runs, with which all others are compared, and the checks that they can be trusted."""

from __future__ import annotations

import re
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import groupby
from typing import Final

from crdkit.explore.comparison import Difference
from crdkit.explore.journal import rejections
from crdkit.explore.run import REPEATS, STEP_SECONDS, Context, Result, Run
from crdkit.explore.scenario import ExploreError
from crdkit.explore.state import Snapshot, State, label

RUNS: Final = 3
QUIET_SECONDS: Final = 2.0
STAGGER_SECONDS: Final = 0.6
"""The delay of each run after the previous one, so that they do not agree on a timestamp by chance."""
_REPEAT_SECONDS: Final = 15.0
"""How long to wait for the operator to repeat a rejected request. It may only have been checking what it can do."""
_FREQUENT: Final = 5
_OUTPUT_LINES: Final = 30
_ERROR_LINE: Final = re.compile(r'\bERROR\b|^E\d{4} |level"?[=:] ?"?error')
_CONFLICT: Final = re.compile(r"has been modified|already exists|AlreadyExists|Conflict")
_VARYING: Final = re.compile(r"\b[a-f]*+\d\w*+")
_REMEDIES: Final = {
    "address already in use": "Several copies run at once: turn off its metrics and health ports, or pass --jobs 1.",
    "kubernetes.io/serviceaccount": "It needs a pod's files: set inCluster: true in a scenario, or use --exec.",
    "is registered for the": "Add a rule with the command's output to rules in a scenario, or to --simulation-rules.",
    " is forbidden: user ": "Add the permission to the operator's role.",
    "failed calling webhook": "Look for the webhook's error below. Without --exec, leave its configuration out.",
    "connection refused": "If it needs a server outside the cluster, allow that with --exec-allow HOST:PORT.",
}


@dataclass
class Reference:
    """An undisturbed run, and what it has recorded."""

    number: int
    id: str = "reference"
    snapshots: list[Snapshot] = field(default_factory=list)
    """The objects before the first step, and after each."""
    changes: Counter[tuple[int, str]] = field(default_factory=Counter)
    names: set[str] = field(default_factory=set)
    locks: set[str] = field(default_factory=set)
    gaps: list[str] = field(default_factory=list)

    def __str__(self) -> str:
        return "Nothing disturbs the operator."


@dataclass
class Control:
    """An undisturbed run with a long wait after a ``step``, which shows what changes by itself."""

    step: int
    id: str = "reference:control"


def plan(_context: Context) -> list[Reference]:
    """Return the undisturbed runs."""
    return [Reference(number) for number in range(RUNS)]


def perform(context: Context, histories: Sequence[Reference | Control]) -> Iterator[Result]:
    """Make an undisturbed run. Raises `ExploreError`, with the cause and a remedy, if a reference is unsound."""
    (history,) = histories
    with context.run() as run:
        if isinstance(history, Control):
            for index in range(history.step + 1):
                run.perform(index)
                run.converge(lambda: not run.unmet() and not run.journal.state().unfinished(), STEP_SECONDS, 1)
            yield run.result(history, run.compare(linger=True))
            return
        try:
            yield _record(run, history)
        except ExploreError as error:
            raise failure(str(error), run.operator.programs.output()) from error


def _record(run: Run, reference: Reference) -> Result:
    looping = None
    for number in range(reference.number):  # The runs would otherwise agree on every resourceVersion.
        run.server.apply(
            {"apiVersion": "v1", "kind": "Event", "metadata": {"name": f"run-{number}"}, "involvedObject": {}}
        )
    reference.snapshots.append(run.journal.snapshot())
    for index in range(len(run.context.scenario.steps)):
        run.poll(reference.number * STAGGER_SECONDS * (index == 1))
        run.perform(index)
        if loop := finish_step(run, watch_loop=looping is None):
            run.context.restless.add(index)
            looping = looping or run.result(reference, loop)
        reference.snapshots.append(run.journal.snapshot())
    journal, simulation = run.journal, run.server.simulation
    reference.changes, reference.names, reference.locks = journal.changes, journal.names, journal.locks
    reference.gaps = [*simulation.gaps(), *(() if run.context.previous else simulation.setup_warnings())]
    result = run.result(reference)
    if looping:
        result.step, result.after, result.differences = looping.step, looping.after, looping.differences
    return result


def finish_step(run: Run, *, watch_loop: bool = False) -> list[Difference]:
    """Wait for the end of an undisturbed step, and report a hot loop. Raises `ExploreError` if the step is unsound.

    With ``watch_loop``, a loop counts only if it outlasts the patience.
    """
    began, patience, errors = time.monotonic(), run.context.patience, dict[str, int]()
    known = _error_lines(run.operator.programs.output())
    seen = known.copy()
    while True:
        is_settled, seconds = run.settle(QUIET_SECONDS, max(patience, STEP_SECONDS)), time.monotonic() - began
        unfinished = run.journal.state().unfinished()
        is_rejected = _check_requests(run, repeats=1 if any("kopf" in line for line in unfinished) else REPEATS)
        seen |= _error_lines(run.operator.programs.output())  # Only the end of a long output is kept.
        is_rejected |= _check_output(run, "\n".join((seen - known).elements()), errors)
        if not is_settled:
            (_, name), _ = run.journal.changes.most_common(1)[0]
            raise ExploreError(f"after {run.after}, {name} keeps changing. Ignore the field that changes.")
        if pending := [*unfinished, *map(str, run.unmet())]:
            if seconds > patience:
                pods = [
                    label(it)
                    for it in run.journal.objects.values()
                    if it["kind"] == "Pod" and "nodeName" not in it["spec"]
                ]
                remedy = (
                    f"{pods[0]} is unschedulable: add Nodes to the setup" if pods else "Try a higher --recovery-timeout"
                )
                raise ExploreError(f"after {run.after}, {pending[0]}. {remedy}.")
        elif seconds > (patience if watch_loop and run.hot_loop() else min(patience, _REPEAT_SECONDS) * is_rejected):
            return run.hot_loop()


def _check_requests(run: Run, repeats: int) -> bool:
    """Return whether a request of this step is rejected. Raises `ExploreError` if it is repeated or had no rule."""
    if any(each.target.subresource in ("exec", "portforward") for each in run.journal.requests):
        for gap in run.server.simulation.gaps():
            if "is registered for the" in gap:
                raise ExploreError(f"in {run.after}, {gap}")
    rejected = {
        it: n for it, n in rejections(run.journal.requests).items() if not run.context.masks.is_ignored(it.object)
    }
    for request, count in rejected.items():
        if count >= (repeats if request.is_write else REPEATS):
            raise ExploreError(
                f'in {run.after}, the server keeps rejecting "{request.target}": {request.message}\n'
                f'If the operator can do without it, add "{request.object}" to ignore in a scenario.'
            )
    return any(request.step == run.journal.step for request in rejected)


def _check_output(run: Run, output: str, counts: dict[str, int]) -> bool:
    """Return whether the operator has often logged an error in some output. Raises `ExploreError` if it goes on."""
    for line, count in logged_errors(output):
        is_frequent = count >= _FREQUENT and not run.context.masks.is_ignored("Log", (line,))
        if is_frequent and count > counts.setdefault(_VARYING.sub("", line), count) + 1:
            raise ExploreError(
                f"in {run.after}, the operator keeps failing: {line[:600]}\nIf it connects to pods that are ready, "
                'add the rule {behavior: unready, container: NAME}. If it is harmless, add "Log: *TEXT*" to ignore.'
            )
    return bool(counts)


def learn(context: Context, results: list[Result]) -> None:
    """Find what varies between the undisturbed runs, and keep their states. Raises `ExploreError` if they disagree."""
    masks, references = context.masks, [it for each in results if isinstance(it := each.history, Reference)]
    masks.learn_names([each.names for each in references])
    for index, step in enumerate(context.scenario.steps):
        states = [State(each.snapshots[index + 1], masks) for each in references]
        names = {name for state in states for name in (*state.names, *state.deletions)}
        if disputed := sorted(name for name in names if len({len(state.group(name)) for state in states}) > 1):
            message = f"after step {index} ({step.title}), only some undisturbed runs have {', '.join(disputed)}"
            raise failure(f"{message}. Add a wait, or ignore them.", results[0].output)
        masks.learn_fields(states)
        for state in states[1:]:
            states[0].deletions.update(state.deletions - states[0].deletions)
        context.expected.append(states[0])
    if not any(request.step and request.changed for request in results[0].requests):
        raise failure("the operator changed nothing in response to the steps", results[0].output)
    context.references = results


def logged_errors(output: str, known: str = "") -> list[tuple[str, int]]:
    """Return each error in an output with its count, the most frequent first, without conflicts and ``known`` ones."""
    usual = {_VARYING.sub("", line) for line in known.splitlines()}
    lines = [line for line in _error_lines(output).elements() if _VARYING.sub("", line) not in usual]
    latest = {_VARYING.sub("", line): line for line in lines}
    return [(latest[key], count) for key, count in Counter(_VARYING.sub("", line) for line in lines).most_common()]


def _error_lines(output: str) -> Counter[str]:
    return Counter(line for line in output.splitlines() if _ERROR_LINE.search(line) and not _CONFLICT.search(line))


def failure(message: str, output: str) -> ExploreError:
    """Return an error with a remedy, if one is known, and the end of the operator's output."""
    lines = [line[:400] for line, _ in groupby(output.splitlines())][-_OUTPUT_LINES:]
    texts = message.lower(), "\n".join(lines).lower()
    remedy = next((remedy for text in texts for sign, remedy in _REMEDIES.items() if sign in text), "")
    heading = "\n".join(filter(None, (message, remedy, "The operator's output:")))
    return ExploreError("\n  ".join([heading, *(lines or ["(none)"])]))
