"""Hides secrets in what pytest prints. The exceptions and warnings that a test can catch keep their text."""

from __future__ import annotations

import dataclasses
import re
from typing import Final

import pytest

from crdkit.apiserver.trace.secrets import Redactor, redactor_for_process

_PLACES: Final = ("path", "style")
"""The fields of pytest's representation of an error that an editor or pytest itself reads."""
_ERROR_MARK: Final = re.compile(r"^E(?= {3}|$)", re.MULTILINE)
"""Matches what pytest puts before each line of an error, and so between the lines of a value."""


def printable(text: str) -> str:
    """Return a message for pytest's output that no test's report has."""
    return redactor_for_process().text(text)


def finish(report: pytest.TestReport) -> None:
    """Hide the secrets of this process's servers in the traceback and the captured output of a failed test."""
    redactor = redactor_for_process()
    report.longrepr = _hidden(report.longrepr, redactor)  # type: ignore[assignment]
    report.sections = [(title, redactor.text(text)) for title, text in report.sections]


def _hidden(value: object, redactor: Redactor) -> object:
    """Return a part of the representation of an error without secrets. Its dataclasses are changed in place."""
    if isinstance(value, str):
        return redactor.text(value)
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
        return [redactor.text("".join(lines))]
    return redactor.text(_ERROR_MARK.sub("\0", "\n".join(lines))).replace("\0", "E").split("\n")
