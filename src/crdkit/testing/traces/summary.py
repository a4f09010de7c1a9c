"""Summarizes a trace. A summary states facts in a fixed order, and never guesses which of them is the cause."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apiserver.observability.trace_format import shortened
from crdkit.apiserver.trace.entries import Category
from crdkit.checkers.report import escaping
from crdkit.testing.traces import controllers, events, rejections, stuck, writes
from crdkit.testing.traces.facts import Fact, described, endpoint_of, listed, writer_of
from crdkit.testing.traces.reading import Section

TITLE: Final = "what the API server saw"
MAX_LINES: Final = 30
_MAX_LINE_LENGTH: Final = 600
_MAX_DETAILS: Final = 8
"""How many lines of details a summary has in all, such as the last output of a program that has crashed."""
_SERVICE_ACCOUNT: Final = "system:serviceaccount:"
_FORBIDDEN: Final = "forbidden"
_DOUBTS: Final[Mapping[str, str]] = {
    _FORBIDDEN: "requests of a ServiceAccount stayed forbidden: {}",
    Category.ASSUMED_SUCCESS: "a command or probe succeeded only by simulation: {}",
    Category.UNUSED_RULE: "{}",
    Category.CRASH: "{}",
}
_NOT_SIMULATED: Final = "Not simulated"
_NOTHING: Final = "The server saw no lasting rejection, dropped field, stuck object or endless writes."


class Topic(NamedTuple):
    """A heading of a summary and its facts. ``noun`` names those in the line that says what was left out."""

    heading: str
    noun: str
    facts: Sequence[Fact]


class Summary(NamedTuple):
    """The topics that have facts, and a phrase for each thing that they leave out."""

    topics: Sequence[Topic]
    omissions: Sequence[str]


def summarize(sections: Sequence[Section]) -> Summary:
    """Return all facts about some sections. Equal facts are counted, also across sections."""
    rejected = rejections.find(sections)
    topics = [
        Topic("Rejected, and never succeeded later", "rejected", rejected.facts),
        Topic("Dropped or ignored", "dropped or ignored", writes.without_effect(sections)),
        Topic("Garbage collected, although no owner was deleted", "collected", controllers.collected(sections)),
        Topic("Stuck", "stuck", [*controllers.uncollected(sections), *stuck.find(sections)]),
        Topic("Written without end", "written without end", writes.loops(sections)),
        Topic(_NOT_SIMULATED, "not simulated", controllers.not_simulated(sections)),
        Topic("Warning Events from clients", "Events", events.warnings(sections)),
        Topic("Programs that failed", "failed", controllers.crashes(sections)),
    ]
    omissions = []
    if rejected.after_deletion:
        omissions.append(f"404s for objects that had been deleted ({rejected.after_deletion:,})")
    if omitted := sum(section.omitted for section in sections):
        omissions.append(f"{omitted:,} old entries that no longer fitted into the trace")
    if not all(section.is_complete for section in sections):
        omissions.append("the last moments of a server that did not stop normally")
    return Summary([topic for topic in topics if topic.facts], omissions)


def render(summary: Summary, footer: Sequence[str] = ()) -> list[str]:
    """Return a summary as at most `MAX_LINES` lines for a terminal, of which the last are those of ``footer``."""
    if not summary.topics:
        caveat = f" Left out: {'; '.join(summary.omissions)}." if summary.omissions else ""
        return list(map(_escaped, [_NOTHING + caveat, *footer]))
    detailed = next((fact for topic in reversed(summary.topics) for fact in topic.facts if fact.details), None)
    details = list(detailed.details[-_MAX_DETAILS:]) if detailed else []
    # Nearly every run lacks some part of a cluster, which must not read as if the server had seen a mistake.
    lines = [_NOTHING] if all(topic.heading == _NOT_SIMULATED for topic in summary.topics) else []
    # One line is for the caller's title, and one for the omissions.
    shares = _shares(summary.topics, MAX_LINES - 2 - len([*lines, *summary.topics, *details, *footer]))
    omissions = []
    for topic, share in zip(summary.topics, shares, strict=True):
        lines.append(f"{topic.heading}:")
        for fact in _most_important(topic.facts, share):
            lines.append(f"  {fact.text}")
            lines += [f"    | {line}" for line in details if fact is detailed]
        if share < len(topic.facts):
            omissions.append(f"{len(topic.facts) - share:,} more {topic.noun}")
    if omissions := [*omissions, *summary.omissions]:
        lines.append(f"Left out: {'; '.join(omissions)}.")
    return list(map(_escaped, [*lines, *footer]))


def _shares(topics: Sequence[Topic], available: int) -> list[int]:
    """Divide some lines equally among topics. Those that one does not need go to the others."""
    shares = [0] * len(topics)
    for rank in range(available):
        for index, topic in enumerate(topics):
            if rank < len(topic.facts) and sum(shares) < available:
                shares[index] += 1
    return shares


def _most_important(facts: Sequence[Fact], count: int) -> list[Fact]:
    """Return some of the facts in their order, leaving out the minor ones first.

    The clients take turns, so that the errors which a suite provokes do not push out that of its operator.
    """
    by_client = grouped(
        range(len(facts)), lambda index: (writer_of(facts[index].example), facts[index].is_minor)
    ).values()
    turns = {index: turn for indexes in by_client for turn, index in enumerate(indexes)}
    chosen = sorted(range(len(facts)), key=lambda index: (facts[index].is_minor, turns[index]))[:count]
    return [facts[index] for index in sorted(chosen)]


def _escaped(line: str) -> str:
    return escaping.terminal(shortened(line, _MAX_LINE_LENGTH))


class Doubt(NamedTuple):
    """A fact that may make a pass hollow. Those of one ``sort``, a key of `_DOUBTS`, share a line."""

    sort: str
    text: str


def doubts(sections: Sequence[Section]) -> list[Doubt]:
    """Return the doubts about a run that has passed. This needs only notes and the requests of users with a 403."""
    found = []
    for request in (request for section in sections for request in rejections.unresolved(section)):
        is_forbidden = request.code == 403 and not request.fault and "NamespaceTerminating" not in request.causes
        if is_forbidden and request.user.startswith(_SERVICE_ACCOUNT) and not request.is_by_server:
            account = request.user.removeprefix(_SERVICE_ACCOUNT).replace(":", "/")
            action = f"may not {request.denied_verb}" if request.denied_verb else f"got 403 for {request.verb}"
            found.append(Doubt(_FORBIDDEN, f"{account} {action} {endpoint_of(request)}"))
    for category in (Category.ASSUMED_SUCCESS, Category.BLOCKED, Category.UNUSED_RULE, Category.CRASH):
        for note in controllers.notes(sections, category):
            text = described(note) if category is Category.ASSUMED_SUCCESS else controllers.with_subjects([note])
            found.append(Doubt(category.value, text))
    return list(dict.fromkeys(found))


def render_doubts(found: Sequence[Doubt]) -> list[str]:
    """Return one line for each sort of doubt, apart from those that are reported at once."""
    texts = {sort: listed(doubt.text for doubt in found if doubt.sort == sort) for sort in _DOUBTS}
    return [_escaped(_DOUBTS[sort].format(text)) for sort, text in texts.items() if text]
