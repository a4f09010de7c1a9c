"""Reads the log formats of common operator frameworks: zap, klog, logrus and Python's ``logging``."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable
from typing import Final

from crdkit.explore.traces.trace import Line

_ERROR_LEVEL: Final = re.compile(r'\bERROR\b|^E\d{4} |level"?[=:] ?"?error')
_CONFLICTS: Final = ("the object has been modified", "already exists")
"""How the API server reports the conflicts that every operator retries."""
_PANICS: Final = ("Observed a panic", "panic: ", "panic serving")
"""How Go's runtime, net/http and controller-runtime report a panic."""
_VARYING: Final = re.compile(r"\b(?:[a-f]*+|[EFIW])\d\w*+")
"""A number, a hexadecimal ID, or the level and the date with which klog begins a line."""
_UUID: Final = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_JSON_FIELD: Final = re.compile(r'"(level|msg|message|error|err|panic)":\s?("(?>[^"\\]|\\.){0,2000}+")')
_MAX_SUMMARY_LENGTH: Final = 400


def is_panic(text: str) -> bool:
    """Return whether a line of output, or the response of a webhook, reports a Go panic."""
    return any(marker in text for marker in _PANICS)


def summarize(text: str) -> str:
    """Return a line of output, shortened. Of its fields in JSON, only the level, the message and the error remain."""
    # zap's console format has the fields after a tab.
    heading, _, content = f"\t{text}".partition("\t{")
    if fields := _JSON_FIELD.findall(content):
        parts = [heading.strip(), *(_unquoted(value) for _, value in fields)]
        text = ": ".join(filter(None, parts))
    return text[:_MAX_SUMMARY_LENGTH]


def signature_of(text: str) -> str:
    """Return what the lines that one statement logs have in common: their summary without numbers and IDs."""
    return " ".join(_VARYING.sub("", _UUID.sub("", summarize(text))).split())


def logged_errors(lines: Iterable[Line]) -> dict[str, list[Line]]:
    """Return the lines with the level of an error, apart from conflicts, by their `signature_of`."""
    errors: dict[str, list[Line]] = {}
    for line in lines:
        if _ERROR_LEVEL.search(line.text) and not any(conflict in line.text for conflict in _CONFLICTS):
            errors.setdefault(signature_of(line.text), []).append(line)
    return errors


def logged_panics(lines: Iterable[Line]) -> dict[str, list[Line]]:
    """Return the lines that report a Go panic, by their `signature_of`."""
    panics: dict[str, list[Line]] = {}
    for line in lines:
        if is_panic(line.text):
            panics.setdefault(signature_of(line.text), []).append(line)
    return panics


def _unquoted(value: str) -> str:
    try:
        return str(json.loads(value))
    except ValueError:  # The line only looks like JSON.
        return value
