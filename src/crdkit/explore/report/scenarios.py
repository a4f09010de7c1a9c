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
from crdkit.explore.report.report import ExplorationReport, FindingGroup, command_line
from crdkit.explore.traces.histories import History, InjectedFault, ReferenceRun
from crdkit.explore.traces.trace import Exploration

_MAX_NAME_LENGTH: Final = 200
"""Where a file name is cut, so that with its suffix it stays within the usual limit of 255 bytes."""


def write(report: ExplorationReport, directory: Path) -> list[Path]:
    """Write a scenario for each finding into a directory, and return the files. Raises `OSError`."""
    directory.mkdir(parents=True, exist_ok=True)
    paths: list[Path] = []
    for finding in report.findings:
        path = directory / f"{_file_name(finding, report.exploration)}.yaml"
        if path in paths:  # One history can have several findings.
            path = path.with_stem(f"{path.stem}-{sum(other.stem.startswith(path.stem) for other in paths) + 1}")
        path.write_text(render(finding, report, path), encoding="utf-8")
        paths.append(path)
    return paths


def _file_name(finding: FindingGroup, exploration: Exploration) -> str:
    """Return a name that the same finding gets in each exploration, so that it replaces no other test."""
    lead = finding.lead
    difference = lead.difference
    name = lead.trace.history.id
    if lead.trace.history.check == "reference":
        name = f"reference {lead.step.index} {difference.rule.value} {difference.subject} {difference.signature}"
    return "-".join(re.findall(r"[a-z0-9]+", exploration.qualified(name).lower()))[:_MAX_NAME_LENGTH]


def render(finding: FindingGroup, report: ExplorationReport, path: Path) -> str:
    """Return a scenario, to be saved at ``path``, that has the steps and all the histories of a finding."""
    exploration = report.exploration
    # A scenario in which the operator does nothing cannot be explored.
    active = next((step.index for step in report.reference.traces[0].steps[1:] if step.has_writes), 1)
    failed = [occurrence.lead.step.index for occurrence in finding.occurrences]
    steps = exploration.steps[: max(active, *failed) + 1]
    content = exploration.settings | {
        "setup": _relative(exploration.settings.get("setup", []), path.parent),
        "steps": [entry for step in steps for entry in step.entries],
        "only": list(dict.fromkeys(_selector(occurrence.history) for occurrence in finding.occurrences)),
    }
    if entries := _findings_of_references(report, finding):
        content["ignore"] = [*content.get("ignore", ()), *entries]
    arguments = [str(path), *exploration.options]
    if finding.severity is not Severity.ERROR:
        arguments += ["--fail-on", "warning"]
    comments = [f"{finding.title}.", command_line(exploration, arguments)]
    return "".join(f"# {escaping.terminal(line, whole=True)}\n" for line in comments) + yaml.encode(content).decode()


def _findings_of_references(report: ExplorationReport, finding: FindingGroup) -> list[str]:
    """Return entries of ``ignore`` for the other findings in a fresh install.

    Every scenario makes reference runs, so those findings would otherwise fail the test of this finding too.
    """
    entries = set()
    for other in report.findings:
        if other is finding or not other.lead.is_in_fresh_install:
            continue
        if other.lead.difference.key is None:
            entries.update(other.accepting_entries)
        for difference in (difference for occurrence in other.occurrences for difference in occurrence.differences):
            if difference.key:  # Under another name of the sample, the object has another name too.
                entries.add(f"{difference.key.group_kind.kind}: {difference.rule.value}")
    return sorted(entries)


def _selector(history: History) -> str:
    """Return the value of ``--only`` that selects a history in a regression test.

    For a fault, it selects all faults of that type in the step, since a fix often changes the operator's requests.
    """
    if isinstance(history, InjectedFault):
        return f"faults:{history.type}:{history.step}"
    return "reference" if isinstance(history, ReferenceRun) else history.id


def _relative(setup: Json, directory: Path) -> Json:
    """Return a ``setup`` with its paths relative to ``directory``, so that the test works in another checkout."""
    if isinstance(setup, list):
        return [_relative(entry, directory) for entry in setup]
    if isinstance(setup, str) and Path(setup).is_absolute():
        return os.path.relpath(setup, directory)
    return setup
