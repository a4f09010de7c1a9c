"""Makes the runs of ``crdkit explore`` from its options, for one alternative at a time."""

from __future__ import annotations

import asyncio
import signal
import time
from collections.abc import Sequence
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Final

import click

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.manifests.identity import object_key
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.report.baseline import Baseline
from crdkit.cli import options, reporting
from crdkit.explore.explorer import Explorer, Jobs
from crdkit.explore.report import text
from crdkit.explore.runs.setup import Setup, Timing, previous_pods
from crdkit.explore.scenario import ExploreError, Release, Scenario, load, previous_setup
from crdkit.explore.traces import CHECKS
from crdkit.explore.traces.histories import normalized_id
from crdkit.explore.traces.trace import Exploration, StepOutline
from crdkit.explore.verdicts.evaluator import Evaluator
from crdkit.explore.verdicts.verdict import encoded_scalars
from crdkit.options.syntax import parse_commands, parse_routes
from crdkit.simulation.programs.options import resolve_commands, resolve_routes
from crdkit.simulation.supervision.command import forwarded_signals
from crdkit.simulation.supervision.runtime import isolation_error
from crdkit.system import SYSTEM

_MIN_TIMEOUTS: Final = 4
"""The time that an exploration needs to confirm a finding, in recovery timeouts."""


@record(frozen=False)
class RunOptions:
    """The arguments and options that say how to run the operator."""

    paths: tuple[str, ...]
    reading: ReadOptions
    command: list[str]
    only: tuple[str, ...]
    alternative: int | None
    commands: tuple[str, ...]
    routes: tuple[str, ...]
    upgrade_from: tuple[str, ...]
    upgrade_from_program: tuple[str, ...]
    time_limit: float
    recovery_timeout: float
    runs: int | None
    simulation_rules: Path | None
    kube_version: KubeVersion
    replayed: list[str]
    """The options that a replay needs, as the user wrote them."""


def explore_alternatives(
    run_options: RunOptions, ignore: list[str], disabled: frozenset[str], baseline: reporting.BaselineFiles
) -> tuple[list[Evaluator], bool]:
    """Return an evaluator with the traces of each alternative, and whether the user has stopped the runs.

    Raises `ExploreError` or `KeyboardInterrupt` if that leaves no alternative with a result.
    """
    deadline = time.monotonic() + run_options.time_limit
    _check_usage(run_options)
    known = None if baseline.write else baseline.load([])
    for number in forwarded_signals():
        signal.signal(number, signal.default_int_handler)
    pending = load(run_options.paths, run_options.reading)
    if run_options.alternative:
        pending = pending[run_options.alternative - 1 : run_options.alternative]
    if not pending:
        raise ExploreError(f"the samples have no alternative {run_options.alternative}")
    evaluators: list[Evaluator] = []
    is_interrupted = False
    omissions: list[str] = []
    while pending and not is_interrupted:
        seconds = _share(deadline - time.monotonic(), len(pending), run_options.recovery_timeout)
        setup, jobs = _setup(run_options, pending.pop(0), ignore)
        evaluator = Evaluator(_exploration(setup, run_options), ignore, disabled)
        try:
            is_interrupted = _run(setup, evaluator, jobs, known, time.monotonic() + seconds)
            evaluators.append(evaluator)
        except ExploreError as error:
            if not (evaluators or pending):
                raise ExploreError("\n".join([*omissions, str(error)])) from error
            omissions.append(f"{setup.scenario.heading}, since {error}. Choose one with --alternative")
        except KeyboardInterrupt:
            if not evaluators:
                raise
            pending.insert(0, setup.scenario)
            is_interrupted = True
    omissions += [f"{scenario.heading}, since the runs were stopped" for scenario in pending]
    evaluators[-1].exploration.omitted_alternatives = omissions
    return evaluators, is_interrupted


def _share(seconds: float, alternatives: int, recovery_timeout: float) -> float:
    """Return how many of the remaining ``seconds`` the next of some ``alternatives`` gets.

    If an equal share is too short to confirm a finding, it gets more, but leaves the others time for their references.
    """
    spare = seconds - (alternatives - 1) * recovery_timeout
    return min(seconds, max(seconds / alternatives, min(spare, _MIN_TIMEOUTS * recovery_timeout)))


def _run(setup: Setup, evaluator: Evaluator, jobs: Jobs, known: Baseline | None, deadline: float) -> bool:
    """Make the runs for one scenario, and return whether the user has stopped them after the references."""
    announce = partial(reporting.write, err=True)
    with reporting.progress() as progress, closing(Explorer(setup, evaluator, jobs, progress, announce)) as explorer:
        explorer.make_references(deadline)
        announce(text.describe_reference(evaluator.reference, setup.scenario.heading))
        try:
            explorer.explore(known)
        except KeyboardInterrupt:
            return True
    return False


def _check_usage(given: RunOptions) -> None:
    if not given.paths:
        raise click.UsageError("give a scenario or manifests as PATH, or traces with --load")
    if bool(given.command) == bool(given.commands):
        raise click.UsageError("give either --exec, or the command that starts the operator after --")
    _check_selection(given.only, given)
    if given.command and len(given.upgrade_from_program) > 1:
        raise click.UsageError("without --exec, --upgrade-from-program can be given only once")
    # Each cluster parses these again.
    options.parsed("--exec", lambda values: resolve_commands(parse_commands(values)), given.commands)
    options.parsed("--exec-allow", lambda values: resolve_routes(parse_routes(values)), given.routes)
    if given.commands:
        options.parsed(
            "--upgrade-from-program",
            lambda values: resolve_commands(parse_commands(values)),
            given.upgrade_from_program,
        )


def _check_selection(only: Sequence[str], given: RunOptions) -> None:
    for selector in only:
        if normalized_id(selector).partition(":")[0] not in CHECKS:
            raise click.UsageError(f"--only {selector}: expected one of {', '.join(CHECKS)}")
    if not given.upgrade_from_program and (given.upgrade_from or any(name.startswith("upgrade") for name in only)):
        raise click.UsageError("an upgrade needs --upgrade-from-program")


def _setup(given: RunOptions, loaded: Scenario, ignore: list[str]) -> tuple[Setup, Jobs]:
    """Return what the runs of a scenario need, and how many of them may work at a time."""
    _check_selection(given.only or loaded.only, given)
    if given.commands and (loaded.service_account or loaded.in_cluster):
        raise click.UsageError("with --exec, the pods decide what serviceAccount and inCluster would; remove those")
    release = Release(loaded.setup, given.command)
    programs = list(given.commands)
    previous = None
    if given.upgrade_from_program:
        manifests = previous_setup(loaded, given.upgrade_from, given.reading) if given.upgrade_from else loaded.setup
        if given.command:
            previous = Release(manifests, ["/bin/sh", "-c", f"exec {given.upgrade_from_program[0]}"])
        else:
            previous, rules = previous_pods(manifests, release, given.upgrade_from_program)
            programs += rules
    is_isolated = not asyncio.run(isolation_error())
    cores = SYSTEM.available_cores()
    jobs = Jobs(2 * cores, 4 * cores)
    if given.runs:
        jobs = Jobs(given.runs, given.runs)
    elif given.commands and not is_isolated:
        jobs = Jobs(1, 1)  # Pods have fixed ports.
    setup = Setup(
        scenario=loaded,
        release=release,
        timing=Timing(recovery=given.recovery_timeout),
        previous=previous,
        ignore=[*loaded.ignore, *ignore],
        kube=given.kube_version,
        programs=programs,
        routes=given.routes,
        rules=given.simulation_rules,
        is_isolated=is_isolated,
        is_exclusive=jobs.most == 1 and not is_isolated,
    )
    return setup, jobs


def _exploration(setup: Setup, given: RunOptions) -> Exploration:
    """Return an exploration without traces."""
    manifests = list(setup.release.manifests)
    if setup.previous:
        manifests += setup.previous.manifests
    return Exploration(
        file=setup.scenario.file,
        steps=[StepOutline(step.title, step.line, step.entries) for step in setup.scenario.steps],
        given=frozenset(encoded_scalars(setup.scenario.given_values())),
        installed=frozenset(object_key(obj, namespaced=False) for obj in manifests),
        ignore=list(setup.scenario.ignore),
        only=list(given.only or setup.scenario.only),
        settings=setup.scenario.settings,
        paths=list(given.paths),
        options=given.replayed,
        command=given.command,
        alternative=setup.scenario.alternative,
        heading=setup.scenario.heading,
    )
