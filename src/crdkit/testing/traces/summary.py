"""Summarizes a trace: what was waited for or read last, and then the other facts in the order of their rank.

The other modules report everything that they find. Only this one decides the order and what is printed, and
it counts what it leaves out. It never concludes that something is over, stuck or the cause.
"""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.garbage import paused_garbage_collection
from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.shortening import listed
from crdkit.apimachinery.meta.values import string_at
from crdkit.apiserver.trace.entries import Category
from crdkit.apiserver.trace.lines import Note, ObjectId, Request, Wait
from crdkit.checkers.public import escaping
from crdkit.testing.traces import awaited, controllers, events, lacking_apis, rejections, stuck, waits, writes
from crdkit.testing.traces.controllers import NO_COLLECTOR, NOT_SIMULATED
from crdkit.testing.traces.facts import (
    SERVICE_ACCOUNT,
    Fact,
    Finding,
    Name,
    clock,
    endpoint_of,
    program_of,
    subjects,
)
from crdkit.testing.traces.index import Index
from crdkit.testing.traces.reading import Section
from crdkit.testing.traces.waits import Period

MAX_LINES: Final = 30
MAX_LINE_LENGTH: Final = 600
"""Enough for a whole validation error or failed webhook call, which has its cause in the middle."""
_MIN_SHARE_OF_LONGEST: Final = 0.25
_LEAD_SECONDS: Final = 0.5
"""An operator reacts to a test's write before the test has begun to wait."""
_MAX_FACTS: Final = 12
_MAX_UNRELATED_FACTS: Final = 3
"""How many facts that have no relation to the waits are shown beside those."""
_MAX_ROUTINE_FACTS: Final = 2
_MAX_PACKED_LINES: Final = 3
_MAX_DETAILS: Final = 8
"""How many lines of a program's last output are shown."""
_FINDERS: Final = (
    rejections.find,
    writes.without_effect,
    controllers.from_notes,
    stuck.terminating,
    stuck.unready,
    events.warnings,
    writes.repeated,
    controllers.not_running,
)
_FORBIDDEN: Final = "forbidden"
_ONCE_FORBIDDEN: Final = "once forbidden"
_CAVEATS: Final[Mapping[str, str]] = {
    _FORBIDDEN: "requests of a ServiceAccount stayed forbidden: {}",
    _ONCE_FORBIDDEN: "requests of a ServiceAccount were forbidden, and the trace lacks some later ones: {}",
    Category.ASSUMED_SUCCESS: "a command or probe succeeded only by simulation: {}",
    Category.UNUSED_RULE: "{}",
    Category.CRASH: "{}",
}
_WAITS: Final = "Waited for"
_LAST_READS: Final = "Read last"
_FACTS: Final = "Facts"
_NOT_SIMULATED: Final = "Not simulated"
_LACKING: Final = "Requested, but not implemented by crdkit"
_GATED: Final = "Dropped, since a feature gate is off"
_DETAIL: Final = re.compile(r"[:;] ")
"""Ends the part of a message that says what was not simulated. Its consequence or a remedy follows."""
_NOTHING: Final = "The trace has no rejected request or dropped field, and no wait was recognized."


class Topic(NamedTuple):
    """A heading of a summary and its facts. The first ``shown`` of them are printed."""

    heading: str
    facts: Sequence[Fact]
    shown: int


class Summary(NamedTuple):
    """The waits that the first topic describes, the topics that have facts, and a phrase for each gap in the trace."""

    waits: Sequence[Period]
    topics: Sequence[Topic]
    omissions: Sequence[str]
    asserted: Fact | None = None
    """The fact about the last read before any cleanup."""


class _Rank(NamedTuple):
    """The place of a finding in a summary. A false or smaller value comes first."""

    is_routine: bool
    distance: int
    """0 for the objects of the waits and their owners, 1 for the time of the first wait, and otherwise 2."""
    is_superseded: bool


def summarize(sections: Sequence[Section]) -> Summary:
    """Return all facts about some sections. Similar ones share a line, also across sections."""
    with paused_garbage_collection():
        indexes = list(map(Index, sections))
        clients = list(map(waits.Clients, indexes))
        all_periods = [period for each in clients for period in each.waits()]
        periods = _longest(all_periods)
        described = [awaited.describe(period, is_first=period is periods[0]) for period in periods]
        last_reads = _last_reads(clients, periods)
        reads = [awaited.describe(read, is_first=not periods and read is _asserted(last_reads)) for read in last_reads]
        names = {name for wait in (*described, *reads) for name in wait.names}
        findings = [finding for index in indexes for find in _FINDERS for finding in find(index)]
        findings = [finding for finding in findings if not any(_is_read_of(period, finding) for period in periods)]
        topics = [
            Topic(_WAITS, [wait.fact for wait in described], len(described)),
            Topic(_LAST_READS, [read.fact for read in reads], len(reads)),
            Topic(_LACKING, lacking_apis.find(sections), 1),
            Topic(_GATED, gated := writes.dropped_by_gates(indexes), len(gated)),
            *_ranked(findings, periods, names),
        ]
    omissions = [f"other waits ({len(all_periods) - len(periods):,})"] if len(all_periods) > len(periods) else []
    if omitted := sum(section.omitted for section in sections):
        omissions.append(f"{omitted:,} old entries that no longer fitted into the trace")
    if leftovers := sum(section.leftovers for section in sections):
        omissions.append(f"rejections and Events that continue from before this test ({leftovers:,})")
    if not all(section.is_complete for section in sections):
        omissions.append("what happened after the trace was cut off, as when a server is killed")
    asserted = reads[last_reads.index(_asserted(last_reads))].fact if reads else None
    return Summary(periods, [topic for topic in topics if topic.facts], omissions, asserted)


def _longest(periods: Sequence[Period]) -> list[Period]:
    """Return the longest waits for different targets, preferring those that are known to have failed."""
    last_failure = max((period.end for period in periods if period.has_failed), default=0)
    candidates = [period for period in periods if period.has_failed or period.end > last_failure]
    # A test may expect a wait to fail and go on, so the last failure comes first.
    failed = sorted((period for period in candidates if period.has_failed), key=lambda period: -period.end)
    remaining = sorted((period for period in candidates if not period.has_failed), key=lambda period: -period.seconds)
    ordered = failed + remaining
    distinct = [same[0] for same in grouped(ordered, _aim).values()]
    if not distinct:
        return []
    first, *others = distinct
    # A client can watch its configuration for the whole run.
    minimum = max((period.seconds for period in distinct if period.reads), default=0) * _MIN_SHARE_OF_LONGEST
    others = [
        period
        for period in others
        if period.has_failed or period.seconds >= minimum or (period.start >= first.end and _is_in_vain(period))
    ]
    # KUTTL reads all objects of an assertion for the same time, although one of them is missing.
    others.sort(key=lambda period: (not period.has_failed, not period.has_failed_read))
    return sorted([first, *others[: waits.MAX_SHOWN - 1]], key=lambda period: -period.seconds)


def _is_in_vain(period: Period) -> bool:
    """Return whether a wait was for an object that never existed. A longer one may only have checked an absence."""
    return period.has_failed_read and period.target.object_id not in period.source.histories


def _aim(period: Period) -> tuple[ObjectId, bool]:
    """Return the object of a wait, and whether it was being deleted. The wait of a cleanup must not replace another."""
    object_id = period.target.object_id
    return object_id, bool(string_at(period.source.state(object_id, period.start), "metadata", "deletionTimestamp"))


def _last_reads(clients: Sequence[waits.Clients], periods: Sequence[Period]) -> list[Period]:
    """Return what was read last. If there are waits, that is only what a single failed test has read after them."""
    reads = max((each.last_reads() for each in clients), key=lambda reads: [read.end for read in reads], default=[])
    if not periods:
        return reads
    if any(isinstance(period.target, Wait) and period.target.finding for period in periods):
        return []  # No test runs under explore, and its own reads only clean up.
    end = max(period.end for period in periods)
    awaited_ids = {period.target.object_id for period in periods}
    later = [read for read in reads if read.end > end and read.source.section.failure]
    last = [_asserted(later)] if later and len(periods) < waits.MAX_SHOWN else []
    return [read for read in last if read.target.object_id not in awaited_ids]


def _asserted(reads: Sequence[Period]) -> Period:
    """Return the last of some reads, unless its client went on to delete the object, and there is another one."""
    return next((read for read in reversed(reads) if not read.precedes_deletion), reads[-1])


def _is_read_of(period: Period, finding: Finding) -> bool:
    """Return whether a finding is a 404 that the description of a wait already explains."""
    line = finding.line
    if line.name != period.target.name or not isinstance(line, Request) or not line.is_for_missing_object:
        return False
    is_own = line.verb == "get" and waits.is_same_client(line, period.target)
    return is_own and line.object_id == period.target.object_id and period.start <= line.time <= period.end


def _rank(finding: Finding, periods: Sequence[Period], names: set[Name]) -> _Rank:
    distance = 2
    start = finding.line.time
    if finding.subject in names:
        distance = 0
    elif periods and start <= periods[0].end and max(start, finding.until) >= periods[0].start - _LEAD_SECONDS:
        distance = 1
    return _Rank(finding.is_routine, distance, finding.is_superseded)


def _ranked(findings: Sequence[Finding], periods: Sequence[Period], names: set[Name]) -> Iterator[Topic]:
    """Yield the facts in the order of their rank, and then those about the simulation that have a line together."""
    groups = []
    for group in grouped(findings, lambda finding: (finding.sort, finding.cause)).values():
        group.sort(key=lambda finding: -finding.line.time)
        first = min(group, key=lambda finding: _rank(finding, periods, names))
        groups.append((_rank(first, periods, names), [first, *(other for other in group if other is not first)]))
    groups.sort(key=lambda pair: (pair[0], -pair[1][0].line.time))
    concerned = names | {finding.subject for finding in findings if finding.sort in ("finalizer", "pod")}
    assumed: list[Sequence[Finding]] = []
    placed = []
    # Each client and each sort of finding takes its turn, so that the errors which a suite provokes push out no other.
    turns: Counter[tuple[bool, int, str, str]] = Counter()
    for rank, group in groups:
        first = group[0]
        if first.sort == NOT_SIMULATED and (first.is_routine or first.subject not in concerned):
            assumed.append(group)
            continue
        queue = rank.is_routine, rank.distance, first.sort, program_of(first.line)
        placed.append((rank, turns[queue], group))
        turns[queue] += 1
    placed.sort(key=lambda item: (item[0].is_routine, item[0].distance, item[1]))
    shown = _number_shown([rank for rank, _, _ in placed], has_waits=bool(periods))
    yield Topic(_FACTS, [_fact(group) for _, _, group in placed], shown)
    # A test's cleanup leaves dependents behind. That explains no wait for another object.
    assumed.sort(key=lambda group: (group[0].subject not in concerned, group[0].cause == NO_COLLECTOR))
    yield Topic(_NOT_SIMULATED, list(map(_not_simulated, assumed)), len(assumed))


def _not_simulated(findings: Sequence[Finding]) -> Fact:
    text = findings[0].describe(findings)
    message = text.removeprefix(f"{subjects(findings)}: ")
    return Fact(text, findings[0].line, brief=_DETAIL.split(message, maxsplit=1)[0])


def _number_shown(ranks: Sequence[_Rank], *, has_waits: bool) -> int:
    """Return how many of the first facts a terminal shows."""
    unusual = sum(not rank.is_routine for rank in ranks)
    if not has_waits:
        return min(unusual + _MAX_ROUTINE_FACTS, _MAX_FACTS)
    related = sum(not rank.is_routine and rank.distance < 2 for rank in ranks)
    return min(related + _MAX_UNRELATED_FACTS, unusual, _MAX_FACTS)


def _fact(findings: Sequence[Finding]) -> Fact:
    first = findings[0]
    time = f"{clock(first.line.time)} " if first.line.time else ""
    return Fact(time + first.describe(findings), first.line, first.details)


def render(summary: Summary, footer: Sequence[str] = ()) -> list[str]:
    """Return a summary as at most `MAX_LINES` lines for a terminal, of which the last are those of ``footer``."""
    is_empty = not summary.omissions and all(topic.heading == _NOT_SIMULATED for topic in summary.topics)
    lines = [_NOTHING] if is_empty else []
    omissions = []
    for topic in summary.topics:
        if topic.heading in (_WAITS, _LAST_READS):
            lines.append(f"{topic.heading}:")
            for fact in topic.facts:
                lines += [f"  {fact.text}", *(f"    {text}" for text in fact.details)]
        elif topic.heading == _FACTS:
            # The caller's title, this heading and the omissions each need a line.
            later = sum(len(_packed(other)) for other in summary.topics if other.heading == _NOT_SIMULATED)
            max_lines = max(MAX_LINES - 3 - later - len(lines) - len(footer), 0)
            shown = topic.facts[: min(topic.shown, max_lines)]
            if shown:
                lines += [f"{topic.heading}:", *_with_output(shown, max_lines - len(shown))]
            if len(shown) < len(topic.facts):
                omissions.append(f"other facts, which the trace has ({len(topic.facts) - len(shown):,})")
        else:
            lines += _packed(topic)
    if omissions := [*omissions, *summary.omissions]:
        lines.append(f"Left out: {'; '.join(omissions)}.")
    return [*map(_fitted, lines), *map(escaping.terminal, footer)]


def _packed(topic: Topic) -> list[str]:
    """Return all facts of a topic in as few lines as possible. Only the first keeps its details."""
    first, *others = topic.facts
    lines = [f"{topic.heading}: {first.text}"]
    for position, text in enumerate(dict.fromkeys(fact.brief or fact.text for fact in others)):
        separator = "; " if position else ". Also: "
        if len(lines[-1]) + len(separator) + len(text) <= MAX_LINE_LENGTH:
            lines[-1] += separator + text
        elif len(lines) < _MAX_PACKED_LINES:
            lines.append(f"  Also: {text}")
        else:
            return [*lines[:-1], f"{lines[-1]}; and more, which the trace has"]
    return lines


def _with_output(facts: Sequence[Fact], max_lines: int) -> Iterator[str]:
    """Yield the line of each fact, with the end of its details, which take at most ``max_lines`` in all."""
    remaining = min(_MAX_DETAILS, max_lines)
    for fact in facts:
        details = fact.details[-remaining:] if remaining else ()
        remaining -= len(details)
        yield f"  {fact.text}"
        yield from (f"    | {text}" for text in details)


def _fitted(line: str) -> str:
    """Escape a line, and shorten it near its end. An error message ends with its cause."""
    text = escaping.terminal(line, whole=True)
    if len(text) <= MAX_LINE_LENGTH:
        return text
    tail = MAX_LINE_LENGTH * 2 // 5
    return f"{text[: MAX_LINE_LENGTH - tail - 5]} ... {text[-tail:]}"


class Caveat(NamedTuple):
    """A reason why a pass may prove less than it seems to. Those of one ``sort``, a key of `_CAVEATS`, share a line."""

    sort: str
    text: str


def caveats(sections: Sequence[Section]) -> list[Caveat]:
    """Return the caveats about a run that has passed. This needs only notes and the requests of users with a 403."""
    found = [caveat for section in sections for caveat in _forbidden(section)]
    notes = [note for section in sections for note in section.of_type(Note)]
    for category in (Category.ASSUMED_SUCCESS, Category.BLOCKED, Category.UNUSED_RULE, Category.CRASH):
        for note in (note for note in notes if note.category == category):
            subject = str(Name(note.kind, note.namespace, note.name))
            text = f"{subject}: {note.message}" if subject else note.message
            found.append(Caveat(category.value, subject if category is Category.ASSUMED_SUCCESS else text))
    return list(dict.fromkeys(found))


def _forbidden(section: Section) -> Iterator[Caveat]:
    """Yield the requests of ServiceAccounts that got a 403 and did not succeed later."""
    for request, has_later_success in reversed(list(rejections.with_later_success(section.of_type(Request)))):
        is_forbidden = request.code == 403 and not request.fault and "NamespaceTerminating" not in request.causes
        is_by_account = request.user.startswith(SERVICE_ACCOUNT) and not request.is_by_server
        if is_forbidden and is_by_account and not has_later_success:
            account = request.user.removeprefix(SERVICE_ACCOUNT).replace(":", "/")
            action = f"may not {request.denied_verb}" if request.denied_verb else f"got 403 for {request.verb}"
            sort = _ONCE_FORBIDDEN if section.omitted else _FORBIDDEN
            yield Caveat(sort, f"{account} {action} {endpoint_of(request)}")


def render_caveats(found: Sequence[Caveat]) -> list[str]:
    """Return one line for each sort of caveat, apart from those that are reported at once."""
    texts = {sort: listed(caveat.text for caveat in found if caveat.sort == sort) for sort in _CAVEATS}
    return [escaping.terminal(_CAVEATS[sort].format(text)) for sort, text in texts.items() if text]
