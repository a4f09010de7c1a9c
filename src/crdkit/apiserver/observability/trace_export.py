"""Encodes the lines and the logs of a trace without secrets. Each trace file and each summary is made of these."""

from collections.abc import Callable, Iterable, Iterator
from itertools import accumulate, chain, islice
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.shortening import shortened
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, mapping_at, string_at
from crdkit.apimachinery.scheme.kinds import SECRET
from crdkit.apiserver.observability.trace_format import LineBuilder
from crdkit.apiserver.trace.entries import AnyEntry, RequestEntry
from crdkit.apiserver.trace.lines import Request, Start
from crdkit.apiserver.trace.secrets import Redactor, SecretValues
from crdkit.apiserver.trace.trace import Excerpt, Trace

HIDDEN_MESSAGE: Final = "(hidden, since it may quote a secret)"
_MAX_MESSAGE_LENGTH: Final = 2000
_BATCH_LINES: Final = 50
_VALUES: Final = b'{"type":"values"'
"""The beginning of a line that only the part of a suite's trace has. It lists what the joined trace must not show."""
_FIXED_FIELDS: Final = ("type", "operation", "category", "origin", "verb", "kind", "group", "resource", "subresource")
"""The fields of a line whose values are terms of ours or of the API. One can equal a secret only by chance."""
_SECRET_ENDPOINTS: Final = (("secrets", ""), ("tokenreviews", ""), ("serviceaccounts", "token"))
_PLAIN_REASONS: Final = ("NotFound", "AlreadyExists", "Conflict", "Unauthorized")
_PLAIN_CAUSES: Final = ("FieldValueRequired", "FieldValueForbidden", "FieldValueTooLong", "NamespaceTerminating")
_PLAIN_FIELDS: Final = ("type", "metadata.name", "metadata.labels", "metadata.ownerReferences")
"""The errors with these reasons, causes or fields quote none of a Secret's values."""


class Exporter:
    """Encodes the lines of one section of a trace in order. It may run in any thread.

    A line is *drafted*, and then *finished* with the values that the trace knew at the last `refresh`.

    Hiding is half of the work, and nobody reads most of a suite's trace after a pass. So a section that ``is_part`` of
    one only lists the values, for `Parts`. Its file must be as private and short-lived as the database.
    """

    def __init__(self, trace: Trace, *, is_part: bool = False) -> None:
        self._values = trace.secrets
        self._is_part = is_part
        self._builder = LineBuilder()
        self._redactor = self._first_redactor = self._values.redactor()
        self._listed: set[tuple[str, str]] = set()
        self._listed_for: Redactor | None = None

    def refresh(self) -> None:
        """Take the values that the trace knows now."""
        self._redactor = self._values.redactor()

    @property
    def has_outdated_lines(self) -> bool:
        """Whether finished lines may show a value that has become a secret since, and so must be finished again."""
        return not self._is_part and self._redactor is not self._first_redactor

    def section(self, start: Start, excerpt: Excerpt) -> Iterator[bytes]:
        """Yield the finished lines with which a section begins: ``start``, and one for each entry."""
        drafts = (self.draft(kept.entry, kept.repeats) for kept in excerpt.entries)
        return self.finish(chain([replace(start, omitted=excerpt.omitted).encode()], drafts))

    def draft(self, entry: AnyEntry, repeats: int = 0) -> bytes:
        """Return the line for an entry and its `Kept.repeats`, which still has to pass through `finish`."""
        line = self._builder.line(entry)
        line.repeats = repeats
        if isinstance(entry, RequestEntry) and isinstance(line, Request):
            if entry.status or entry.warnings or entry.effects.webhook_failures:
                self._limit_messages(line, entry)
            if line.label_selector or line.field_selector:
                line.label_selector, line.field_selector = map(
                    self._bounded, (line.label_selector, line.field_selector)
                )
        return line.encode()

    def finish(self, lines: Iterable[bytes], *, is_last: bool = False) -> Iterator[bytes]:
        """Yield some lines without secrets, or in a part after the values that it has yet to list."""
        if not self._is_part:
            yield from _without_secrets(lines, self._redactor)
            return
        if is_last or self._listed_for is not self._redactor:
            self._listed_for = self._redactor
            items = self._values.exported() - self._listed
            self._listed |= items
            yield json.encode({"type": "values", "items": list(map(list, items))}) + b"\n"
        yield from lines

    def text(self, text: str) -> str:
        """Return a log or another text without secrets, and with the same number of lines."""
        return self._redactor.text(text, keeps_lines=True)

    def _bounded(self, text: str) -> str:
        """Shorten a long text. A token that has been cut no longer has the form of one, so it is hidden first."""
        return text if len(text) <= _MAX_MESSAGE_LENGTH else shortened(self._redactor.text(text), _MAX_MESSAGE_LENGTH)

    def _limit_messages(self, line: Request, request: RequestEntry) -> None:
        """Shorten the messages of a request, and replace those that can quote a value that is too short to be found."""
        is_secret = (line.resource, line.subresource) in _SECRET_ENDPOINTS and line.verb in (
            "create",
            "update",
            "patch",
        )
        if is_secret:
            line.message = _message_about_secret(request)
            line.attempted = tuple({"path": item["path"]} for item in line.attempted)

        def shown(message: str) -> str:
            return HIDDEN_MESSAGE if is_secret else self._bounded(message)

        line.message = self._bounded(line.message)
        line.warnings = tuple(map(shown, line.warnings))
        line.failed_webhooks = tuple(map(shown, line.failed_webhooks))
        line.ignored_webhooks = tuple(map(shown, line.ignored_webhooks))


def _message_about_secret(request: RequestEntry) -> str:
    """Return why the write of a Secret was rejected, without any value from its data."""
    if request.message.startswith("admission webhook"):  # A webhook can give its denial any reason and any causes.
        return HIDDEN_MESSAGE
    if not request.status or request.denial or request.status.get("reason") in _PLAIN_REASONS:
        return request.message
    return ", ".join(map(_plain_cause, items_at(request.status, "details", "causes"))) or HIDDEN_MESSAGE


def _plain_cause(cause: JsonObject) -> str:
    field = cause.get("field", "")
    is_plain = cause.get("reason") in _PLAIN_CAUSES or field.startswith(_PLAIN_FIELDS)
    return f"{field}: {cause.get('message') if is_plain else HIDDEN_MESSAGE}".removeprefix(": ")


def _without_secrets(lines: Iterable[bytes], redactor: Redactor) -> Iterator[bytes]:
    remaining = iter(lines)
    # Few lines have a secret, and a search of many lines takes hardly longer than that of one.
    while batch := list(islice(remaining, _BATCH_LINES)):
        data = b"".join(batch)
        found = redactor.find(data)
        for line, end in zip(batch, accumulate(map(len, batch)), strict=True):
            if found < end:
                yield _hidden_line(line, redactor)
                found = redactor.find(data, end)
            elif redactor.has_piece(line):
                yield _hidden_line(line, redactor)
            else:
                yield line


def _hidden_line(line: bytes, redactor: Redactor) -> bytes:
    fields = json.decode(line)
    redactor.add_terms(line)
    is_secret = string_at(fields, "key").startswith(SECRET.prefix)
    for name in ("object", "previous") if is_secret else ():
        redactor.secret(mapping_at(fields, name))
    if (
        is_secret
        and redactor.find(rest := json.encode(fields | {"key": ""})) == len(rest)
        and not redactor.has_piece(rest)
    ):
        return json.encode(fields) + b"\n"  # This saves a search of each string.
    hidden = {name: value if name in _FIXED_FIELDS else redactor.strings(value) for name, value in fields.items()}
    if details := fields.get("details"):  # A value can span several lines of a program's output.
        hidden["details"] = redactor.text("\n".join(details), keeps_lines=True).split("\n")
    if hidden != fields:
        for name in ("object", "previous"):
            mapping_at(hidden, name, "metadata").pop("managedFields", None)  # Their keys contain values.
    elif not is_secret:
        return line
    return json.encode(hidden) + b"\n"


class Parts:
    """The traces that the servers of one suite have written as parts. Operators copy values from one to another."""

    def __init__(self) -> None:
        self._values = SecretValues()

    def add(self, path: Path) -> None:
        """Take the values that a part lists. Call this for all before `read`. Raises `OSError` or `ValueError`."""
        lists = [json.decode(line) for line in _part_lines(path) if line.startswith(_VALUES)]
        if not lists:
            raise ValueError("it could not be written, as happens if the temporary directory is almost full")
        self._values.add_exported(item for fields in lists for item in fields["items"])

    def read(self, path: Path, is_needed: Callable[[bytes], bool] | None = None) -> list[bytes]:
        """Return the needed lines of a part, without the secrets of any server. Raises `OSError` or `ValueError`."""
        section = (line for line in _part_lines(path) if not line.startswith(_VALUES))
        return list(_without_secrets(filter(is_needed, section), self._values.redactor()))


def _part_lines(path: Path) -> Iterator[bytes]:
    """Yield the lines after the header of a part. A killed server can leave half a line."""
    with path.open("rb") as file:
        yield from (line for line in islice(file, 1, None) if line.endswith(b"\n"))
