"""Hides secrets in what pytest prints. The exceptions and warnings that a test can catch keep their text."""

from __future__ import annotations

import dataclasses
import re
import warnings
from typing import Final

import pytest

from crdkit.apiserver.trace.secrets import Redactor, redactor_for_process
from crdkit.testing.traces.summary import TITLE

_PLACES: Final = ("path", "style")
"""The fields of pytest's representation of an error that an editor or pytest itself reads."""
_ERROR_MARK: Final = re.compile(r"^E(?= {3}|$)", re.MULTILINE)
"""Matches what pytest puts before each line of an error, and so between the lines of a value."""
_CUT_DIFFERENCE: Final = re.compile(r"Skipping \d++ identical (?:leading|trailing) characters")
_LINE_CONTENT: Final = re.compile(r"[A-Za-z0-9][^\n]*+")
_CUT: Final = "…\1"
"""Stands at both ends of each line of such a difference while it is searched."""


def printable(text: str) -> str:
    """Return a message for pytest's output that no test's report has."""
    return redactor_for_process().text(text)


def finish(report: pytest.TestReport) -> None:
    """Hide the secrets of this process's servers in a report.

    That includes those of passing phases, since a JUnit file takes a failed test's output from that of its teardown.
    """
    redactor = redactor_for_process(marks_base64=True)
    if isinstance(report.longrepr, tuple):
        path, line, reason = report.longrepr
        report.longrepr = path, line, redactor.text(reason)
    else:
        report.longrepr = _hidden(report.longrepr, redactor)  # type: ignore[assignment]
    if hasattr(report, "wasxfail"):
        report.wasxfail = redactor.text(report.wasxfail)
    finish_sections(report)


def finish_sections(report: pytest.TestReport) -> None:
    """Hide the secrets in the captured output of a report."""
    redactor = redactor_for_process()
    report.sections = [(title, redactor.text(text) if title != TITLE else text) for title, text in report.sections]


def finish_warning(warning: warnings.WarningMessage) -> None:
    """Hide the secrets in a warning that pytest is about to list."""
    if (hidden := printable(text := str(warning.message))) != text:
        warning.message = hidden


def _hidden_text(text: str, redactor: Redactor) -> str:
    """Hide a part of a traceback. pytest cuts long strings without an ellipsis before it shows their difference."""
    text = redactor.text(text)
    if not _CUT_DIFFERENCE.search(text):
        return text
    return redactor.text(_LINE_CONTENT.sub(rf"{_CUT}\g<0>{_CUT}", text)).replace(_CUT, "")


def _hidden(value: object, redactor: Redactor) -> object:
    """Return a part of the representation of an error without secrets. Its dataclasses are changed in place."""
    if isinstance(value, str):
        return _hidden_text(value, redactor)
    if isinstance(value, list) and value and all(isinstance(item, str) for item in value):
        return _hidden_lines(value, redactor)
    if isinstance(value, list | tuple):
        return type(value)(_hidden(item, redactor) for item in value)
    if dataclasses.is_dataclass(value):
        for name, item in vars(value).items():
            if name not in _PLACES:
                setattr(value, name, _hidden(item, redactor))
    return value


def _hidden_lines(lines: list[str], redactor: Redactor) -> list[str]:
    """Hide the lines of one entry of a traceback together. With ``--tb=native``, they end with their line breaks."""
    if lines[0].endswith("\n"):
        return [_hidden_text("".join(lines), redactor)]
    return _hidden_text(_ERROR_MARK.sub("\0", "\n".join(lines)), redactor).replace("\0", "E").split("\n")
