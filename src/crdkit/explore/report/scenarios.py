"""Turns a finding into a scenario file, which serves as a regression test."""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.types import Json
from crdkit.checkers.report import escaping
from crdkit.checkers.report.findings import Severity
from crdkit.explore.report.report import ExplorationReport, FailureGroup, command_line
from crdkit.explore.traces.histories import History, InjectedFault
from crdkit.explore.traces.output import signature_of
from crdkit.explore.verdicts import invariants
from crdkit.explore.verdicts.differences import FAILURES_OF_REFERENCE

_MAX_NAME_LENGTH: Final = 200


def write(report: ExplorationReport, directory: Path) -> list[Path]:
    """Write a scenario for each finding into a directory, and return the files. Raises `OSError`."""
    directory.mkdir(parents=True, exist_ok=True)
    paths = []
    for finding in report.findings:
        path = directory / f"{_file_name(finding)}.yaml"
        path.write_text(render(finding, report, path), encoding="utf-8")
        paths.append(path)
    return paths


def _file_name(finding: FailureGroup) -> str:
    """Return a name that the same finding gets in each exploration, so that it replaces no other test."""
    first = finding.results[0]
    difference = first.differences[0]
    name = first.history.id
    if first.history.check == "reference":
        name = f"reference {finding.step.index} {difference.rule.value}"
    if difference.rule in FAILURES_OF_REFERENCE:
        name += f" {difference.subject or signature_of(finding.accepting_entries[0])}"
    return "-".join(re.findall(r"[a-z0-9]+", name.lower()))[:_MAX_NAME_LENGTH]


def render(finding: FailureGroup, report: ExplorationReport, path: Path) -> str:
    """Return a scenario, to be saved at ``path``, that has the steps and all the histories of a finding."""
    exploration = report.exploration
    # A scenario in which the operator does nothing cannot be explored.
    active = next((step.index for step in report.reference.traces[0].steps[1:] if step.has_writes), 1)
    failed = [result.step.step.index for result in finding.results if result.step]
    steps = exploration.steps[: max(active, *failed) + 1]
    content = exploration.settings | {
        "setup": _relative(exploration.settings.get("setup", []), path.parent),
        "steps": [entry for step in steps for entry in step.entries],
        "only": list(dict.fromkeys(_selector(result.history) for result in finding.results)),
    }
    if finding.results[0].history.check != "reference" and (entries := _violations_of_references(report)):
        content["ignore"] = [*content.get("ignore", ()), *entries]
    arguments = [str(path), *exploration.options]
    if finding.severity is Severity.WARNING:
        arguments += ["--fail-on", "warning"]
    comments = [f"{finding.title}.", command_line(exploration, arguments)]
    return "".join(f"# {escaping.terminal(line, whole=True)}\n" for line in comments) + yaml.encode(content).decode()


def _violations_of_references(report: ExplorationReport) -> list[str]:
    """Return entries of ``ignore`` for the findings in a fresh install, which have tests of their own."""
    results = [result for finding in report.findings for result in finding.results]
    differences = [found for result in results if result.history.check == "reference" for found in result.differences]
    violations = [found for found in differences if found.rule in invariants.RULES]
    entries = {f"{found.key.group_kind.kind}: {found.rule.value}" for found in violations if found.key}
    for finding in report.findings:
        if finding.results[0].differences[0].rule in FAILURES_OF_REFERENCE:
            entries.update(finding.accepting_entries)
    return sorted(entries)


def _selector(history: History) -> str:
    """Return the value of ``--only`` for a history. A fix often changes the requests, so it names none."""
    if isinstance(history, InjectedFault):
        return f"faults:{history.type}:{history.step}"
    return "reference" if history.check == "reference" else history.id


def _relative(setup: Json, directory: Path) -> Json:
    if isinstance(setup, list):
        return [_relative(entry, directory) for entry in setup]
    if isinstance(setup, str) and Path(setup).is_absolute():
        return os.path.relpath(setup, directory)
    return setup
