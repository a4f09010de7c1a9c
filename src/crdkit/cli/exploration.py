"""Makes the runs of ``crdkit explore`` from its options."""

import asyncio
import signal
import time
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path

import click

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse.identity import object_key
from crdkit.cli import inputs, options, reporting
from crdkit.explore.explorer import Explorer, Jobs
from crdkit.explore.report import text
from crdkit.explore.runs.setup import Setup, Timing, previous_pods
from crdkit.explore.scenario import Release, Scenario, load, previous_setup
from crdkit.explore.transcripts import CHECKS
from crdkit.explore.transcripts.histories import normalized_id
from crdkit.explore.transcripts.transcript import Exploration, StepOutline
from crdkit.explore.verdicts.evaluator import Evaluator
from crdkit.explore.verdicts.verdict import encoded_scalars
from crdkit.options.syntax import parse_commands, parse_routes
from crdkit.simulation.programs.options import resolve_commands, resolve_routes
from crdkit.simulation.supervision.command import forwarded_signals
from crdkit.simulation.supervision.runtime import isolation_error
from crdkit.system import SYSTEM


@record(frozen=False)
class RunOptions:
    """The arguments and options that say how to run the operator."""

    paths: tuple[str, ...]
    reading: ReadOptions
    command: list[str]
    only: tuple[str, ...]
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


def explore(
    given: RunOptions, ignore: list[str], disabled: frozenset[str], baseline: reporting.BaselineFiles
) -> Evaluator:
    """Make the runs, and return an evaluator with their results.

    Raises `ExploreError`, or `KeyboardInterrupt` if the user stops the references.
    """
    deadline = time.monotonic() + given.time_limit
    _check_usage(given)
    known = None if baseline.write else baseline.load([])
    for number in forwarded_signals():
        signal.signal(number, signal.default_int_handler)
    setup, jobs = _setup(given, load(given.paths, given.reading), ignore)
    inputs.warn_if_nothing_to_render(given.reading)
    evaluator = Evaluator(_exploration(setup, given), ignore, disabled)
    announce = reporting.announce
    with reporting.progress() as progress, closing(Explorer(setup, evaluator, jobs, progress, announce)) as explorer:
        explorer.make_references(deadline)
        announce(text.describe_reference(evaluator.reference))
        try:
            explorer.explore(known)
        except KeyboardInterrupt:
            evaluator.exploration.is_interrupted = True
    return evaluator


def _check_usage(given: RunOptions) -> None:
    if not given.paths:
        raise click.UsageError("give a scenario or manifests as PATH")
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
    only = given.only or loaded.only
    _check_selection(only, given)
    # The command that replays one history, whose name has a colon, repeats all options.
    if only and not any(name.startswith("upgrade") or ":" in name for name in only):
        options.warn_unused("unless the upgrade check is selected", "upgrade_from", "upgrade_from_program")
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
    """Return an exploration without transcripts."""
    manifests = list(setup.release.manifests)
    if setup.previous:
        manifests += setup.previous.manifests
    return Exploration(
        file=setup.scenario.file,
        steps=[StepOutline(step.title, step.line) for step in setup.scenario.steps],
        given=frozenset(encoded_scalars(setup.scenario.given_values())),
        installed=frozenset(object_key(obj, namespaced=False) for obj in manifests),
        ignore=list(setup.scenario.ignore),
        only=list(given.only or setup.scenario.only),
        paths=list(given.paths),
        options=given.replayed,
        command=given.command,
        omissions=list(setup.scenario.omissions),
    )
