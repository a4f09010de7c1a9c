"""Splits the logs of a section into entries, and finds those that their program has marked as errors."""

import re
from collections.abc import Iterator
from itertools import groupby
from typing import Final

from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.shortening import shortened
from crdkit.apiserver.trace.lines import Line, Log
from crdkit.testing.traces.facts import Fact, clock, times, without_values
from crdkit.testing.traces.reading import Section

_MAX_LINES: Final = 50
_MAX_FACT_LENGTH: Final = 1000
_ERROR: Final = re.compile(
    r'^(?:[EF]\d{4} |panic: |Traceback \(most recent)|\b(?:ERROR|FATAL|CRITICAL)\b|\blevel"?[=:] ?"?(?:error|fatal)\b'
)
"""Matches a crash, or the level of an error as klog, zap, slog, logrus and Python's logging write it."""


class LogEntry(Line):
    """Lines that a program or a logger has written at the same time, such as a message and its traceback."""

    source: str = ""
    message: str = ""
    omitted: int = 0
    """The number of lines before these that the trace lacks."""

    @property
    def error(self) -> str:
        """The first line that is marked as an error, or the empty string."""
        return next(filter(_ERROR.search, self.message.splitlines()), "")


def log_entries(log: Log) -> Iterator[LogEntry]:
    """Yield the lines of a log in groups that have the same time."""
    omitted = log.omitted
    for time, pairs in groupby(zip(log.times, log.lines, strict=True), lambda pair: pair[0]):
        lines = [line for _, line in pairs]
        for start in range(0, len(lines), _MAX_LINES):
            message = "\n".join(lines[start : start + _MAX_LINES])
            yield LogEntry(time=time, source=log.name, message=message, omitted=omitted)
            omitted = 0


def logged_errors(section: Section) -> list[Fact]:
    """Return a fact for each error in the logs, newest first. Those that differ only in names and values share one."""
    entries = [entry for log in section.logs for entry in log_entries(log) if entry.error]
    entries.sort(key=lambda entry: -entry.time)
    facts = []
    for similar in grouped(entries, _cause).values():
        last = similar[0]
        text = f"{clock(last.time)} {last.source}{times(similar)}: {shortened(last.error, _MAX_FACT_LENGTH)}"
        facts.append(Fact(text, last))
    return facts


def _cause(entry: LogEntry) -> tuple[str, str]:
    # A structured log has its message in quotes, which would otherwise count as a value.
    return entry.source, without_values(entry.error.replace('"', ""))
