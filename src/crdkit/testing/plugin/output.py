"""Hides secrets in what pytest prints. The exceptions and warnings that a test can catch keep their text."""

import dataclasses
import re
import traceback
import warnings
from contextlib import AbstractContextManager
from typing import Final

import pytest

from crdkit.apiserver.trace import secrets
from crdkit.apiserver.trace.secrets import Redactor, redactor_for_process
from crdkit.testing.traces import TITLE

_PLACES: Final = ("path", "style")
"""The fields of pytest's representation of an error that an editor or pytest itself reads."""
_ERROR_MARK: Final = re.compile(r"^E(?= {3}|$)", re.MULTILINE)
"""Matches what pytest puts before each line of an error, and so between the lines of a value."""
_MARK: Final = "\ufdd0"
"""A noncharacter that stands for that ``E`` during the search."""
_INDENT: Final = re.compile(f"{_MARK}? *+")
_CUT_START: Final = re.compile(r"Skipping \d++ identical leading characters|is contained here:$")
_CUT_END: Final = re.compile(r"Skipping \d++ identical trailing characters|is contained here:$")
_CUT: Final = "…\ufdd1"
"""Stands where pytest has cut a string, during the search."""
_WRAP_OF_BYTES: Final = re.compile(f"""['"]\n[{_MARK} +-]*+b['"]""")


def begin_test() -> None:
    """Stop hiding the values of the servers that earlier tests have started and stopped."""
    secrets.forget_stopped_servers()


def wider_fixture() -> AbstractContextManager[None]:
    """Go on hiding the values that a fixture writes in this block, since later tests can get them from it."""
    return secrets.pinned()


def printable(text: str) -> str:
    """Return a message without secrets, for a place other than a report. It may have pytest's comparison of strings."""
    return _hidden_text(text, redactor_for_process())


def finish(report: pytest.TestReport | pytest.CollectReport) -> None:
    """Hide the secrets of this process's servers in a report.

    That includes those of passing phases, since a JUnit file takes a failed test's output from that of its teardown.
    """
    redactor = redactor_for_process(marks_base64=True)
    if isinstance(report.longrepr, tuple):
        path, line, reason = report.longrepr
        report.longrepr = path, line, redactor.text(reason)
    else:
        report.longrepr = _hidden(report.longrepr, redactor)  # type: ignore[assignment]
    if isinstance(report, pytest.TestReport):
        if hasattr(report, "wasxfail"):
            report.wasxfail = redactor.text(report.wasxfail)
        report.user_properties = [(name, _hidden_property(value, redactor)) for name, value in report.user_properties]
    finish_sections(report)


def finish_sections(report: pytest.TestReport | pytest.CollectReport) -> None:
    """Hide the secrets in the captured output of a report. Its summary has none, and the command in it must work."""
    redactor = redactor_for_process()
    report.sections = [(title, redactor.text(text) if title != TITLE else text) for title, text in report.sections]


def finish_internal_error(representation: object) -> None:
    """Hide the secrets in pytest's representation of an error in a hook."""
    _hidden(representation, redactor_for_process(marks_base64=True))


def check_unreported_error(error: Exception) -> None:
    """Raise `pytest.UsageError` in place of an error that has a secret, since no hook sees it before it is printed."""
    text = "".join(traceback.format_exception(error))
    if (hidden := printable(text)) != text:
        raise pytest.UsageError(hidden) from None


def finish_warning(warning: warnings.WarningMessage) -> None:
    """Hide the secrets in a warning that pytest is about to list."""
    if (hidden := printable(text := str(warning.message))) != text:
        warning.message = hidden


def _hidden_property(value: object, redactor: Redactor) -> object:
    text = str(value)  # That is what a JUnit file gets.
    return redactor.text(text) if redactor.is_in(text) else value


def _hidden_text(text: str, redactor: Redactor) -> str:
    """Hide a part of a traceback, in which pytest may have wrapped bytes anywhere, or cut a string without a sign."""
    if (joined := _WRAP_OF_BYTES.sub("", text)) != text and redactor.is_in(joined):
        text = joined
    text = redactor.text(text)
    lines = text.split("\n")
    for number, column in _first_lines_of_difference(lines, _CUT_START, 1):
        lines[number] = lines[number][:column] + _CUT + lines[number][column:]
    for number, _ in _first_lines_of_difference(lines, _CUT_END, -1):
        lines[number] += _CUT
    marked = "\n".join(lines)
    return text if marked == text else redactor.text(marked).replace(_CUT, "")


def _first_lines_of_difference(lines: list[str], notice: re.Pattern[str], step: int) -> list[tuple[int, int]]:
    """Return the number and first column of the first removed, added and common line after a notice, or the last."""
    start = next((number for number, line in enumerate(lines) if notice.search(line)), None)
    if start is None or not (indent := _INDENT.match(lines[start])):
        return []
    numbers = range(start + 1, len(lines))[::-step]
    by_prefix = {lines[number][: indent.end() + 2]: number for number in numbers}
    return [(by_prefix[key], len(key)) for sign in "-+ " if (key := f"{indent[0]}{sign} ") in by_prefix]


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
    return _hidden_text(_ERROR_MARK.sub(_MARK, "\n".join(lines)), redactor).replace(_MARK, "E").split("\n")
