"""Reads the log formats of common operator frameworks: zap, klog, logrus, pino and Python's ``logging``."""

import json
import re
from collections.abc import Iterable, Sequence
from itertools import takewhile
from typing import Final

from crdkit.apiserver.trace.secrets import PLACEHOLDER, redactor_for_process
from crdkit.explore.transcripts.stack_traces import logged_exceptions
from crdkit.explore.transcripts.transcript import Failure, Line

_ERROR_LEVEL: Final = re.compile(
    r"\b(?:ERROR|SEVERE|CRITICAL|FATAL)\b|^(?:error|fail|crit):|\[error *+\]|^Exception in thread"
    r'|^E\d{4} |(?:level|severity)"?[=:] ?"?(?:error|50\b)'
)
"""The level of an error, as in ``ERROR``, ``fail:``, ``[error]``, klog's ``E0115`` or pino's ``"level":50``."""
_KLOG_HEADER: Final = re.compile(r"^[EF]\d{4} [^\]]*+\] ")
"""Matches the header of a klog error: the severity, the time, the thread ID, the file and the line number."""
_CONFLICTS: Final = ("the object has been modified", "already exists")
"""How the API server reports the conflicts that every operator retries."""
_PANICS: Final = ("Observed a panic", "panic: ", "panic serving")
"""How Go's runtime, net/http and controller-runtime report a panic."""
_UNREACHABLE_WEBHOOK: Final = "failed calling webhook"
_VARYING: Final = re.compile(r"\b(?:[a-f]*+|[EFIW])\d\w*+")
"""A number, a hexadecimal ID, or the level and the date with which klog begins a line."""
_WORD: Final = re.compile(r"\w++")
_UUID: Final = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_JSON_FIELD: Final = re.compile(r'"(level|msg|message|controller|error|err|panic)":\s?("(?>[^"\\]|\\.){0,2000}+")')
_MAX_SUMMARY_LENGTH: Final = 400
"""Where the summary of a line is cut, for reports. Lines that differ only later get the same signature."""
_MAX_EARLIER_PANICS: Final = 100
"""How many panics and exceptions are kept from the part of the output that is dropped. It only bounds memory."""


def is_panic(text: str) -> bool:
    """Return whether a line of output, or the response of a webhook, reports a Go panic."""
    return any(marker in text for marker in _PANICS)


def with_quoted(lines: list[Line]) -> list[Line]:
    """Return some output with `Line.quoted`, in which the secrets of this process's servers are hidden."""
    hide = redactor_for_process(has_digests=False).text
    original = "\n".join(line.text for line in lines)
    texts = hide(original, keeps_lines=True).split("\n")  # A value can span several lines.
    if "\n".join(texts) == original and all(hide(line.exception) == line.exception for line in lines):
        return lines
    # An exception has only the first line of such a value, so it is read again from the text without secrets.
    # If its frames have been dropped, that would give an unrelated line, which has no origin.
    exceptions = {(found.line, bool(found.origin)): found.text for found in logged_exceptions(texts)}
    result = []
    for index, line in enumerate(lines):
        exception = line.exception and exceptions.get((index, bool(line.origin)), hide(line.exception))
        result.append(line._replace(quoted=line._replace(text=texts[index], exception=exception)))
    return result


def as_pattern(text: str) -> str:
    """Return a part of `Line.quoted` with a wildcard for each placeholder, so that it matches the original."""
    return PLACEHOLDER.sub("*", text)


def describe_line(line: Line) -> str:
    """Return the summary of a line of output, followed by the exception that it reports, without secrets."""
    line = line.quoted or line
    summary = summarize(line.text)
    return summary if line.exception in summary else f"{summary} {line.exception}"


def is_webhook_failure(failure: Failure) -> bool:
    """Return whether a step has failed because a webhook has crashed or cannot be reached."""
    # kopf's webhooks reject with 500 by default, so the code alone does not show that a webhook is broken.
    return failure.code >= 500 and (_UNREACHABLE_WEBHOOK in failure.message or is_panic(failure.message))


def summarize(text: str) -> str:
    """Return a line of output, shortened. If it has fields in JSON, only those such as ``msg`` and ``error`` remain."""
    heading = ""
    content = text
    if not text.startswith("{"):
        heading, _, content = text.partition("\t{")  # zap's console format has its fields after a tab.
    if fields := _JSON_FIELD.findall(content):
        parts = [heading, *(_unquoted(value) for _, value in fields)]
        text = ": ".join(filter(None, parts))
    return text[:_MAX_SUMMARY_LENGTH]


def root_cause(summary: str) -> str:
    """Return the end of a summarized line, such as ``timeout`` for ``ERROR: cannot sync: timeout``.

    Go programs put their own words before an error that they pass on, so the end identifies the error. The level, the
    time before it, and an end that is empty or a secret identify nothing. If nothing else remains, the result is empty.
    """
    parts = [_ERROR_LEVEL.split(part, maxsplit=1)[-1].strip() for part in _KLOG_HEADER.sub("", summary).split(": ")]
    return next((part for part in reversed(parts) if _WORD.search(PLACEHOLDER.sub("", part))), "")


def signature_of(text: str) -> str:
    """Return what the lines that one statement logs have in common: their words, without numbers and IDs.

    For example, "retry 3 failed after 20ms" and "retry 4 failed after 41ms" both give "retry failed after".
    """
    return " ".join(_WORD.findall(_VARYING.sub("", _UUID.sub("", summarize(text)))))


def logged_errors(lines: Iterable[Line]) -> dict[str, list[Line]]:
    """Return the lines with an exception or the level of an error, apart from conflicts, by their `signature_of`."""
    errors: dict[str, list[Line]] = {}
    for line in lines:
        text = line.text + line.exception
        if (line.exception or _ERROR_LEVEL.search(text)) and not any(conflict in text for conflict in _CONFLICTS):
            shown = line.quoted or line  # A generated password differs in each run.
            errors.setdefault(signature_of(shown.text) + signature_of(shown.exception), []).append(line)
    return errors


def panic_origin(texts: Sequence[str]) -> str:
    """Return the function that has caused the panic in the first of some lines, or "" if no stack trace follows.

    That is the innermost function that is not part of Go's runtime. The stack trace can also be part of the first line,
    with escaped line breaks.
    """
    first_panic = [texts[0], *takewhile(lambda text: not is_panic(text), texts[1:])]
    _, _, stack = "\n".join(first_panic).replace("\\n", "\n").partition(" [running")
    lines = stack.split("\n")[1:]
    functions: list[str] = []
    for call, place in zip(lines[::2], lines[1::2], strict=False):
        if not call.endswith(")") or ".go:" not in place:
            break
        function = call.rpartition("(")[0].strip()
        if function == "panic":
            functions.clear()  # The functions listed so far have only recovered from the panic, or logged it.
        elif not function.startswith("runtime."):
            functions.append(function)
    return functions[0].rpartition("/")[2] if functions else ""


def last_lines(lines: list[Line], limit: int) -> list[Line]:
    """Return the last ``limit`` lines of some output. Up to 100 earlier panics and exceptions are kept too."""
    panics = [line for line in lines[:-limit] if line.exception or is_panic(line.text)]
    return panics[-_MAX_EARLIER_PANICS:] + lines[-limit:]


def _unquoted(value: str) -> str:
    try:
        return str(json.loads(value))
    except ValueError:  # The line only looks like JSON.
        return value
