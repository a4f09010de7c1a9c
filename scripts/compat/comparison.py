"""Normalizes the parts of responses that vary between runs, and compares the results with recordings."""

import copy
import difflib
import itertools
import json
import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

Result = dict[str, Any]
"""The normalized outcome of one step: a response, the events of a watch, or kubectl's output."""

SERVER_LABELS = ("real server", "this server")
_TIME_FIELDS = {
    "creationTimestamp",
    "deletionTimestamp",
    "time",
    "lastTransitionTime",
    "lastUpdateTime",
    "renewTime",
    "acquireTime",
}
_AGE_CELL = re.compile(r"(\d+[smhdy])+|<invalid>")
_STRING_PLACEHOLDERS = (
    (re.compile(r"\b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b"), "<uid>"),
    (re.compile(r"\b20\d\d-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| \+0000 UTC)"), "<time>"),
    (re.compile(r"selfType\d+"), "selfType#"),
    (re.compile(r'"resourceVersion":"\d+"'), '"resourceVersion":"<rv>"'),
    (re.compile(r"(wall|ext):0x[0-9a-f]+"), r"\1:<n>"),
    (re.compile(r"(\(\*[\w.]+\))\(0x[0-9a-f]+\)"), r"\1(<ptr>)"),
    (re.compile(r"\b0x[0-9a-f]{9,12}\b"), "<ptr>"),
    (re.compile(r"\brevision=\d+"), "revision=<rv>"),
)
_KUBECTL_PLACEHOLDERS = (
    # Depending on timing, kubectl logs that its own timeout has interrupted a watch.
    (re.compile(r"(?m)^[IWE]\d{4} .* reflector\.go:.*(very short watch|context deadline exceeded).*\n"), ""),
    (re.compile(r"\b\d+(s|m|h|d)\b"), "<age>"),
    (re.compile(r"(?m)[ \t]+$"), ""),
    (re.compile(r" {2,}"), "  "),
    (re.compile(r"https?://127\.0\.0\.1:\d+"), "<server>"),
)
_PARAMETER_HASH = re.compile(r"^(#/parameters/\w+)-[\w-]{8}$")
_EXPLAIN_PROSE = re.compile(r"(?m)(?:^  (?!enum: |<empty>|<no description>)[^\t\n]+\n+)+")
"""The description of a type or field in ``kubectl explain``, whose other indented lines have a tab."""
_DEFAULT_COLUMN_DESCRIPTION = "Custom resource definition column"


@dataclass
class Normalizer:
    """Replaces UIDs, timestamps, resource versions and memory addresses with placeholders."""

    placeholders: Mapping[str, str]
    """The placeholder for each string that is specific to this run, such as the case's ID."""
    keep_managed_fields: bool = False

    def normalize(self, value: Any, field: str = "") -> Any:
        """Return a normalized copy of a JSON value. ``field`` is its key in the enclosing object."""
        if isinstance(value, dict):
            if field == "metadata" and not self.keep_managed_fields:
                value = {key: item for key, item in value.items() if key != "managedFields"}
            if value.get("kind") == "Table" and value.get("rows"):
                value = value | {"rows": [_normalize_ages(row) for row in value["rows"]]}
            return {self._normalize_string(key): self.normalize(item, key) for key, item in value.items()}
        if isinstance(value, list):
            return [self.normalize(item) for item in value]
        if isinstance(value, str) and value:
            return _field_placeholder(field, value) or self._normalize_string(value)
        return value

    def normalize_output(self, output: str) -> str:
        """Normalize kubectl's output, including its ages, column widths and the server's address."""
        output = self._normalize_string(output)
        for pattern, placeholder in _KUBECTL_PLACEHOLDERS:
            output = pattern.sub(placeholder, output)
        return output

    def _normalize_string(self, string: str) -> str:
        for literal, placeholder in self.placeholders.items():
            string = string.replace(literal, placeholder)
        for pattern, placeholder in _STRING_PLACEHOLDERS:
            string = pattern.sub(placeholder, string)
        return string


def _field_placeholder(field: str, value: str) -> str | None:
    if field in _TIME_FIELDS:
        return "<time>"
    if field == "uid" and re.search(r"[0-9a-f]{8}-", value):
        return "<uid>"
    if field == "resourceVersion" and value.isdigit():
        return "<rv>"
    return "<continue>" if field == "continue" else None


def _normalize_ages(row: dict[str, Any]) -> dict[str, Any]:
    cells = row.get("cells") or []
    return row | {"cells": ["<age>" if isinstance(cell, str) and _AGE_CELL.fullmatch(cell) else cell for cell in cells]}


def redact(value: Any, step: Mapping[str, Any], masks: Mapping[str, Any]) -> Any:
    """Apply a step's ``omit`` and ``elide`` to a response body, and replace each masked value with ``${name}``."""
    if isinstance(value, dict):
        return {key: redact(item, step, masks) for key, item in value.items() if key not in step.get("omit", ())}
    if isinstance(value, list):
        return [redact(item, step, masks) for item in value]
    for name, masked in masks.items():
        if isinstance(value, str):
            value = re.sub(rf"\b{re.escape(str(masked))}\b", f"${{{name}}}", value)
        elif value == masked:
            value = f"${{{name}}}"
    return re.sub(step["elide"], "<...>", value) if isinstance(value, str) and "elide" in step else value


def mask_descriptions(value: Any, sent: str, field: str = "") -> Any:
    """Replace the server's own API documentation in results, and the parameter hashes that depend on it.

    crdkit describes built-in fields in its own words. Descriptions that occur in ``sent``, the JSON of the case,
    are kept. ``field`` is the value's key in the enclosing object.
    """
    if isinstance(value, dict):
        return {key: mask_descriptions(item, sent, key) for key, item in value.items()}
    if isinstance(value, list):
        return [mask_descriptions(item, sent, field) for item in value]
    if not isinstance(value, str):
        return value
    if field == "stdout":
        head, heading, body = value.partition("\nDESCRIPTION:\n")
        masked = _EXPLAIN_PROSE.sub(lambda run: f"  {_mask_unless_sent(' '.join(run[0].split()), sent)}\n", body)
        return head + heading + masked
    if field.rpartition(".")[2] == "description" and not value.startswith(_DEFAULT_COLUMN_DESCRIPTION):
        return _mask_unless_sent(value, sent)
    return _PARAMETER_HASH.sub(r"\1-<hash>", value)


def _mask_unless_sent(description: str, sent: str) -> str:
    return description if json.dumps(description)[1:-1] in sent else "<description>"


def sort_errors(result: Result | None) -> Result | None:
    """Return a result with its Status causes and stderr lines sorted, since kube-apiserver's order is random."""
    if result is None:
        return None
    if "stderr" in result:
        return result | {"stderr": "\n".join(sorted(result["stderr"].splitlines()))}
    if not isinstance(result.get("body"), dict) or result["body"].get("kind") != "Status":
        return result
    status = copy.deepcopy(result["body"])
    causes = (status.get("details") or {}).get("causes") or []
    if len(causes) > 1:
        causes.sort(key=lambda cause: [cause.get(key, "") for key in ("field", "reason", "message")])
        subject, bracket, errors = status.get("message", "").partition(": [")
        if bracket:
            status["message"] = f"{subject}: " + " | ".join(sorted(errors.rstrip("]").split(", ")))
    return result | {"body": status}


@dataclass
class Mismatch:
    """A step whose result differs from the recording. A result is None if that side has fewer steps."""

    index: int
    expected: Result | None
    actual: Result | None

    def diff(self, labels: tuple[str, str] = SERVER_LABELS) -> list[str]:
        """Return the lines of a unified diff, with a label for each side."""
        expected, actual = (
            json.dumps(result, indent=1, sort_keys=True, ensure_ascii=False).splitlines()
            for result in (self.expected, self.actual)
        )
        return list(difflib.unified_diff(expected, actual, *labels, lineterm="", n=2))


def first_mismatch(expected: list[Result], actual: list[Result]) -> Mismatch | None:
    """Return the first step at which two runs of a case differ, or None if they match."""
    pairs = itertools.zip_longest(map(sort_errors, expected), map(sort_errors, actual))
    return next((Mismatch(index, left, right) for index, (left, right) in enumerate(pairs) if left != right), None)
