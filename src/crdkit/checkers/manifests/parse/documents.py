"""Reads Kubernetes objects from YAML streams, JSON streams and List objects, keeping their line numbers.

A check must see the objects that kubectl would send, so a file is split into documents as kubectl splits it. Unlike
kubectl, this goes on after a malformed YAML document. Each `Document` keeps its text, in which the line of a field is
looked up only if a finding needs it.
"""

import errno
import json as standard_json
import re
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import nullcontext
from functools import cached_property
from pathlib import Path
from typing import Any, Final, NamedTuple, override

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.apimachinery.gocompat.json import JsonError
from crdkit.apimachinery.gocompat.json_scanner import DuplicateField
from crdkit.apimachinery.gocompat.yaml import YamlError
from crdkit.apimachinery.gocompat.yaml.dialect import NUL_ADVICE
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.lines import line_of
from crdkit.checkers.manifests.parse.origin import PLAIN, Assumption, Origin
from crdkit.checkers.report.unchecked import Reason

STDIN: Final = "-"
MAX_BYTES: Final = 128 << 20
"""The size limit of a file, a download or standard input."""
_SPACE: Final = rb"[ \t\v\f\r]|\xc2[\x85\xa0]|\xe2\x80[\x80-\x8a\xa8\xa9\xaf]|\xe1\x9a\x80|\xe2\x81\x9f|\xe3\x80\x80"
"""Unicode's white space in UTF-8, apart from the line feed."""
_DASHES: Final = rb"---(?<![^\n]---)"
"""Matches ``---`` at the start of a line. A pattern that starts with plain text is found much faster than ``^---``."""
_LATER_SEPARATOR: Final = rb"(?<!\A---)(?>%b)*+(?:#.*+)?(?:\n|\Z)" % _SPACE
_FIRST_SEPARATOR: Final = rb"(?!#)[ \t]*+(?:#[^\r\n]*+)?\r*+(?:\n|\Z)(?!\xef\xbb\xbf)"
SEPARATOR: Final = re.compile(rb"%b(?:%b|%b)" % (_DASHES, _LATER_SEPARATOR, _FIRST_SEPARATOR))
"""A line between two documents. kubectl leaves a file's first line to the YAML parser, which is stricter."""
_SECRET_KIND: Final = re.compile(rb"""kind["']?: *["']?Secret\b""")
_QUOTED: Final = re.compile(r"'[^']{5,}'|`.*`|map\[.*")
"""Matches a value in an error about YAML, such as a password with * at its start that was taken for an alias."""
_BAD_SEPARATOR: Final = re.compile(rb"%b[ \t\r]*+([^#\n].*)" % _DASHES)
_CONTENT: Final = re.compile(rb"^[ \t]*+[^#\s]", re.MULTILINE)
_NON_SPACE: Final = re.compile(r"[^ \t\r\n]")

_JSON_START: Final = (b"{", b"[")
_LOOKS_LIKE_YAML: Final = re.compile(r"\{\s*+[A-Za-z#']|[A-Za-z#-]")
_KEEP_BYTES: Final = "surrogateescape"
_JSON_DECODER: Final = standard_json.JSONDecoder()


class NoInput(Exception):
    """A source of manifests is missing, unreadable, empty or too malformed for the command to continue."""


class DocumentError(ValueError):
    """Part of a manifest file could not be read as a Kubernetes object. ``line`` is the 1-based line in the file."""

    def __init__(self, message: str, line: int) -> None:
        super().__init__(message)
        self.line = line

    def __reduce__(self) -> tuple[type[DocumentError], tuple[str, int]]:
        return type(self), (str(self), self.line)


class DocumentSyntaxError(DocumentError):
    """A document is neither valid YAML nor valid JSON."""


class ProgramError(DocumentError):
    """A program has failed. ``stderr`` has the lines of its message if it has rejected its input, and not crashed."""

    def __init__(self, message: str, line: int, stderr: str = "") -> None:
        super().__init__(message, line)
        self.stderr = stderr

    @override
    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (str(self), self.line, self.stderr)


@record(frozen=False)
class DuplicateKey:
    """A key that appears twice in the same YAML or JSON mapping, with the error message and line number to report."""

    key: str
    message: str
    line: int


class DocumentText:
    """The raw text of one YAML or JSON document and its first line in the file, for finding fields' line numbers."""

    def __init__(self, data: bytes, first_line: int) -> None:
        self.data = data
        self.first_line = first_line

    @cached_property
    def node(self) -> Any:
        """The document's PyYAML node tree, which has the line number of each field, or None if the YAML is invalid."""
        return yaml.Document(None, [], self.data.decode(errors="replace")).node


@record(frozen=False)
class Document:
    """An object that was read or rendered. ``list_path`` is its place in the YAML document, such as ``items[3]``."""

    file: str
    value: JsonObject
    source: DocumentText
    list_path: FieldPath = ROOT
    duplicates: tuple[DuplicateKey, ...] = ()
    json_error: DocumentError | None = None
    """The syntax error of a file that is named ``*.json``, but is valid only as YAML."""
    origin: Origin = PLAIN
    is_stored: bool = False
    """Whether the object is an already validated CRD, in the form in which a server stores it."""
    unresolved: frozenset[str] | None = None
    """The variables that substitution left without a value, or None if the object was not substituted."""
    values: Sequence[Document] = ()
    """The Helm values that the object was rendered with, in increasing precedence."""
    template: str = ""
    """The path of the object's template in its chart, if it comes from one."""
    assumptions: tuple[Assumption, ...] = ()
    """The guesses, such as made-up Helm values, that may give the object errors which the deployed one lacks."""
    is_create_only: bool = False
    """Whether the object is only ever created, and never updated, like the CRDs in a chart's ``crds``."""
    is_only_for_upgrade: bool = False
    """Whether a chart renders the object only for an upgrade, or renders it differently for an install."""
    may_use_lookup: bool = False
    """Whether Helm's ``lookup`` may change the object or leave it out. It is set only for an update."""
    release_digest: bytes = b""
    """A hash of the chart and the values that the object was rendered with. It is set only for a comparison."""
    release_namespace: str = ""
    """The namespace of the object's Helm release, which exists before the release is installed."""
    is_in_base: bool = False
    """Whether the object is from the git revision that the input is compared with."""

    @property
    def is_approximate(self) -> bool:
        """Whether the object was rendered with placeholders for a missing dependency of its chart."""
        return any(assumption.uses_placeholders for assumption in self.assumptions)

    @property
    def is_unused(self) -> bool:
        """Whether the object is probably not deployed, such as one in test data."""
        return any(assumption.cause.reason is Reason.NOT_DEPLOYED for assumption in self.assumptions)

    @property
    def is_exported(self) -> bool:
        """Whether the object was read or exported from a cluster, and so is more than a manifest."""
        return not self.is_in_base and bool(string_at(self.value, "metadata", "uid"))

    @property
    def is_in_crds_directory(self) -> bool:
        """Whether the object comes from the ``crds`` directory of a chart, which Helm installs first."""
        return chart_subdirectory(self.template) == "crds"

    def line(self, path: FieldPath = ROOT) -> int:
        """Return the 1-based line of a field, or of its nearest existing ancestor."""
        full_path = self.list_path.join(path)
        if not full_path and (start := _CONTENT.search(self.source.data)):  # Parsing a large CRD again is slow.
            return self.source.first_line + self.source.data.count(b"\n", 0, start.start())
        return self.source.first_line + line_of(self.source.node, full_path)


ScanResult = Document | DocumentError


def chart_subdirectory(path: str) -> str:
    """Return the first directory of a path in a chart or its subchart, such as ``crds`` for ``charts/a/crds/b``."""
    return next((name for name in path.split("/")[:-1:2] if name != "charts"), "")


class Input(NamedTuple):
    """One item read from a manifest file: either a Kubernetes object or the error from trying to parse it."""

    file: str
    document: ScanResult


def read_bytes(path: str) -> bytes:
    """Return the content of a file, or of standard input for ``-``. Raises `OSError`, also beyond `MAX_BYTES`."""
    content = bytearray()
    with nullcontext(sys.stdin.buffer) if path == STDIN else Path(path).open("rb") as stream:
        while chunk := stream.read(1 << 16):
            content += chunk
            if len(content) > MAX_BYTES:
                raise OSError(errno.EFBIG, f"larger than {MAX_BYTES} bytes", path)
    return bytes(content)


type ParsedYaml = tuple[Json, list[tuple[str, str, int]]]
"""The value of a YAML document, and the fields of a `DuplicateKey` for each repeated key. It can be marshaled."""
type YamlReader = Callable[[bytes], ParsedYaml]


def read_yaml(text: bytes) -> ParsedYaml:
    """Parse one YAML document. Its first line has the number 1. Raises `YamlError`."""
    document = yaml.read(text, strict_merges=False)
    return document.value, [(repeated.key, repeated.problem, repeated.line) for repeated in document.duplicates]


def parse(data: bytes, file: str) -> list[Input]:
    """Return the documents and parse errors in the content of a file."""
    return parse_text(manifest_text(data), file)


def parse_text(text: bytes, file: str, line: int = 1, reader: YamlReader = read_yaml) -> list[Input]:
    """Return the documents and parse errors in the `manifest_text` of a file, or in one of its `pieces`.

    ``line`` is the line of the file at which ``text`` starts. Any piece but the first is parsed as YAML.
    """
    found = scan_text(text, file, reader) if line == 1 else _yaml_documents(text, file, line, reader)
    return [Input(file, document) for document in found]


def pieces(data: bytes, size: int) -> list[tuple[bytes, int]]:
    """Split YAML between documents into pieces of at least ``size`` bytes, and return each with its first line number.

    The last piece may be smaller. JSON is not split.
    """
    return [(data, 1)] if data.lstrip().startswith(_JSON_START) else split(data, min_size=size)


def objects(inputs: Iterable[Input]) -> Iterator[Document]:
    """Yield the parsed manifests in ``inputs``, passing over those that could not be parsed."""
    return (document for _, document in inputs if isinstance(document, Document))


def changed(inputs: Iterable[Input], change: Callable[[Document], Document]) -> list[Input]:
    """Return the inputs with a function applied to each parsed manifest."""
    return [Input(file, change(item) if isinstance(item, Document) else item) for file, item in inputs]


def parsed(inputs: Iterable[Input]) -> Iterator[Document]:
    """Yield the parsed manifests in ``inputs``. Raises `NoInput` on reaching one that could not be parsed."""
    for file, document in inputs:
        if isinstance(document, DocumentError):
            raise NoInput(f"{file}:{document.line}: {document}")
        yield document


def manifest_text(data: bytes) -> bytes:
    """Return the content of a manifest file as kubectl decodes it, in UTF-8."""
    return yaml.to_utf8(data, replaces_invalid=True)


def scan_bytes(data: bytes, file: str, reader: YamlReader = read_yaml) -> Iterator[ScanResult]:
    """Parse a file's content as JSON or YAML. Yield each object, with a `DocumentError` for each malformed one."""
    return scan_text(manifest_text(data), file, reader)


def scan_text(text: bytes, file: str, reader: YamlReader = read_yaml) -> Iterator[ScanResult]:
    """Do what `scan_bytes` does, for content that is decoded already. Malformed JSON gives one error and no objects."""
    if not text.lstrip().startswith(_JSON_START):
        yield from _yaml_documents(text, file, 1, reader)
        return
    try:
        yield from list(_json_documents(text.decode(errors=_KEEP_BYTES), file, reader))
    except DocumentError as error:
        yield error


def _json_documents(text: str, file: str, reader: YamlReader) -> Iterator[ScanResult]:
    """Yield the objects of concatenated JSON values. Raises `DocumentError`.

    As in kubectl, if the first or the second value is not JSON, the file is read as YAML from there on.
    """
    for count, (start, end, first_line) in enumerate(_split_json(text)):
        source = DocumentText(text[start:end].encode(errors=_KEEP_BYTES), first_line)
        try:
            value, errors = json.decode_strict(source.data)
        except JsonError as error:
            advice = f" ({NUL_ADVICE})" if b"\0" in source.data else ""
            failure = DocumentSyntaxError(f"json parse error: {error}{advice}", first_line + error.line - 1)
            # kubectl looks four bytes ahead for the start of the YAML, and gives up at the end of the file.
            is_at_end = len(text) - start < (3 if text[start - 1] == "\n" else 4)
            if count > 1 or is_at_end or isinstance(error, json.NumberError):
                raise failure from error
            yield from _as_yaml(text[start:], file, first_line, reader, failure)
            return
        if value is not None:
            yield from _objects(file, value, source, [_json_duplicate(message, source) for message in errors])


def _as_yaml(text: str, file: str, line: int, reader: YamlReader, failure: DocumentError) -> list[ScanResult]:
    """Return the documents of a text that is not JSON. Raises that ``failure`` if the text was meant to be JSON."""
    found = list(_yaml_documents(text.encode(errors=_KEEP_BYTES), file, line, reader))
    is_named_json = file.lower().endswith(".json")
    if any(isinstance(item, DocumentError) for item in found) and (is_named_json or not _LOOKS_LIKE_YAML.match(text)):
        raise failure
    if is_named_json and found and isinstance(found[0], Document):
        found[0].json_error = failure
    return found


def _json_duplicate(message: str, source: DocumentText) -> DuplicateKey:
    """Add a line number to an error such as ``duplicate field "spec.a"``, by finding the field in ``source``."""
    assert isinstance(message, DuplicateField)
    path = FieldPath(message.steps)
    return DuplicateKey(str(path[-1]), str(message), source.first_line + line_of(source.node, path))


def _split_json(text: str) -> Iterator[tuple[int, int, int]]:
    """Split concatenated JSON values, yielding the start and the end of each, and the line on which it starts.

    A malformed value ends where the text does.
    """
    start = end = 0
    line = 1
    while match := _NON_SPACE.search(text, end):
        line += text.count("\n", start, match.start())
        start = match.start()
        try:
            end = _JSON_DECODER.raw_decode(text, start)[1]
        except ValueError, RecursionError:
            end = len(text)  # the caller's decoder reports the error
        yield start, end, line


def with_line_feeds(text: bytes) -> bytes:
    """End each line with a line feed alone, as kubectl does. The last one may belong to a block scalar."""
    text = text.replace(b"\r\n", b"\n") if b"\r" in text else text
    return text if text.endswith(b"\n") else text + b"\n"


def _yaml_documents(data: bytes, file: str, line: int, reader: YamlReader) -> Iterator[ScanResult]:
    for part, first_line in split(data, line):
        if separator := _BAD_SEPARATOR.search(part):
            message = f"invalid Yaml document separator: {separator[1].strip().decode(errors='replace')}"
            yield DocumentSyntaxError(message, first_line + part.count(b"\n", 0, separator.start()))
            continue
        try:
            value, repeated = reader(with_line_feeds(part))
        except YamlError as error:
            # The line in the message is relative to the document, and would contradict the line in the file.
            problem = _QUOTED.sub("(hidden)", error.problem) if _SECRET_KIND.search(part) else error.problem
            message = error.explanation.replace(error.problem, problem)
            yield DocumentSyntaxError(message, first_line + max(error.line - 1, 0))
            continue
        if value is None:
            continue
        duplicates = [DuplicateKey(key, message, first_line + offset - 1) for key, message, offset in repeated]
        try:
            yield from _objects(file, value, DocumentText(part, first_line), duplicates)
        except DocumentError as error:
            yield error


def split(data: bytes, line: int = 1, *, min_size: int = 0) -> list[tuple[bytes, int]]:
    """Split YAML at its ``---`` lines as kubectl does, into each document's text and starting line number.

    Documents stay joined until a part has ``min_size`` bytes.
    """
    parts = []
    start = 0
    while match := SEPARATOR.search(data, start + min_size):
        parts.append((data[start : match.start()], line))
        line += data.count(b"\n", start, match.end())
        start = match.end()
    parts.append((data[start:], line))
    return parts


def _objects(file: str, value: Json, source: DocumentText, duplicates: list[DuplicateKey]) -> Iterator[Document]:
    """Yield the Kubernetes object in a parsed document, or each item if it is a List. Raises `DocumentError`."""
    if type(value) is not dict:
        msg = f"not an object, but {'a list' if type(value) is list else 'a single value'}"  # It may be a secret.
        raise DocumentError(msg, source.first_line + line_of(source.node, ROOT))
    items = value.get("items")
    if value.get("kind") == "List" and value.get("items", ()) is None:
        return
    if type(items) is not list:
        yield Document(file, value, source, ROOT, tuple(duplicates))
        return
    kind = value.get("kind")
    item_kind = kind.removesuffix("List") if isinstance(kind, str) and kind != "List" else ""
    for index, item in enumerate(items):
        path = (ROOT / "items").index(index)
        if type(item) is not dict:
            raise DocumentError(f"{path} is not an object", source.first_line + line_of(source.node, path))
        if item_kind and not item.get("kind"):
            item = {"apiVersion": value.get("apiVersion"), "kind": item_kind, **item}  # noqa: PLW2901 (items may omit their type)
        yield Document(file, item, source, path, tuple(duplicates) if index == 0 else ())
