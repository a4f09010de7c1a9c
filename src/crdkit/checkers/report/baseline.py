"""Findings that a team has accepted, which are not reported again."""

import json
import os
import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.checkers.report.escaping import without_credentials
from crdkit.checkers.report.findings import Finding, Severity
from crdkit.checkers.report.formats import finding_json

FORMAT: Final = "crdkit-baseline"
VERSION: Final = 1
_MARKER: Final = re.compile(rb'"format":\s*"%s",\s*"version":\s*([0-9]{1,9})\b' % FORMAT.encode())
"""Finds the version of a baseline that a merge or an edit has left as invalid JSON."""
_CONFLICT_MARKER: Final = re.compile(rb"(?m)^(<{7}|\|{7}|={7}|>{7}).*")
_REPORT_KEYS: Final = frozenset(("findings", "checked", "skipped", "files", "unchecked"))
_ANY_OBJECT: Final = "*"
_INDEX: Final = re.compile(r"(?<=[\w\]])\[[0-9]+\]")
_RENDERED_FROM: Final = re.compile(r" \(rendered from .*")
_OTHER_PLACE: Final = re.compile(r"^(also defined) at [^;]*+")
_POSITION: Final = re.compile(r":[0-9]++|\bline [0-9]++")
_BACKSLASHES: Final = re.compile(r"\\{2,}")
_KEYS: Final = ("object", "severity", "rule", "field", "message")


class BaselineEntry(NamedTuple):
    """The values by which findings are compared. The ``subject`` is an object, or else a file."""

    subject: str
    severity: str
    rule: str
    field: str
    message: str


class Baseline:
    """The accepted findings of any command that produces `Finding` objects.

    Files, lines, overlays and list indexes are not compared, so moving an object does not bring its findings back. An
    entry accepts one finding, or any number if its ``object`` is ``*``. An entry with ``covers`` accepts the findings
    with those keys instead.
    """

    def __init__(self, data: bytes) -> None:
        """Load the output of `encode` or of ``-o json``. Raises `ValueError` if it is neither."""
        _check_version(data)
        try:
            entries = json.loads(data)["findings"]
            self._entries = Counter(_identity(_without_places(entry)) for entry in entries if "covers" not in entry)
            self._causes = [frozenset(entry["covers"]) for entry in entries if "covers" in entry]
        except (ValueError, KeyError, TypeError, AttributeError, RecursionError) as error:
            raise ValueError("expected a file from --write-baseline or -o json") from error
        self._used: Counter[BaselineEntry] = Counter()
        self._covered = frozenset[str]().union(*self._causes)
        self._found: set[str] = set()

    def accepts(self, finding: Finding) -> bool:
        """Return whether an entry that has not been used up matches a finding, and use that entry."""
        if finding.covers and self._covered.issuperset(finding.covers):
            self._found.update(finding.covers)
            return True
        exact = identity_of(finding)
        key = exact if self._used[exact] < self._entries[exact] else exact._replace(subject=_ANY_OBJECT)
        if key not in self._entries:
            return False
        self._used[key] += 1
        return True

    @property
    def accepted(self) -> int:
        """The number of findings accepted so far."""
        return self._used.total() + sum(not keys.isdisjoint(self._found) for keys in self._causes)

    @property
    def unused(self) -> int:
        """The number of entries that have matched no finding."""
        return (self._entries - self._used).total() + sum(keys.isdisjoint(self._found) for keys in self._causes)

    @property
    def entries(self) -> list[BaselineEntry]:
        """The entries without ``covers``."""
        return list(self._entries)

    def entry_for(self, finding: Finding) -> BaselineEntry | None:
        """Return the entry that matches a finding, if there is one, and do not use it up."""
        exact = identity_of(finding)
        return next((key for key in (exact, exact._replace(subject=_ANY_OBJECT)) if key in self._entries), None)


def encode(findings: Iterable[Finding], kept: Iterable[JsonObject] = ()) -> bytes:
    """Return a baseline that accepts ``findings``, sorted so that it changes little from one run to the next.

    It also has each of the `kept_entries` that those do not repeat.
    """
    entries = []
    causes: dict[int, list[Finding]] = defaultdict(list)
    for finding in findings:
        if finding.covers:
            causes[finding.cause].append(finding)
        else:
            entries.append(_entry(finding))
    for members in causes.values():
        keys = {key for member in members for key in member.covers}
        entries.append(_entry(members[0]) | {"covers": sorted(keys)})
    found = set(map(_identity, entries))
    entries += [entry for entry in kept if _identity(entry) not in found]
    content = {"format": FORMAT, "version": VERSION, "findings": sorted(entries, key=_identity)}
    return json.dumps(content, indent=2).encode() + b"\n"


def kept_entries(path: Path, is_kept: Callable[[BaselineEntry], bool]) -> list[JsonObject]:
    """Return some entries of the baseline that is about to be replaced. Raises `OSError` or `ValueError`."""
    if path.is_symlink() or not path.is_file() or not (data := path.read_bytes()):
        return []
    try:
        entries = map(_without_places, _parse(data)["findings"])
        return [entry for entry in entries if is_kept(_identity(entry))]
    except (KeyError, TypeError, AttributeError) as error:
        raise ValueError("its entries cannot be read, and would be lost; correct the file, or delete it") from error


def check_replaceable(path: Path) -> None:
    """Raise `ValueError` if a file has anything but a baseline that this version reads. Raises `OSError`."""
    if path.is_symlink() or not path.is_file() or not (data := path.read_bytes()):
        return  # Writing handles these.
    if not (_check_version(data) or _is_unmarked_baseline(_parse(data))):
        raise ValueError("it exists, and crdkit did not create it")


def _parse(data: bytes) -> Json:
    """Decode JSON, taking the first side of each merge conflict. Return None if it is invalid."""
    first, *rest = _CONFLICT_MARKER.split(data)
    kept = [text for marker, text in zip(rest[::2], rest[1::2], strict=True) if marker.startswith((b"<", b">"))]
    try:
        return json.loads(b"".join([first, *kept]))
    except ValueError, RecursionError:
        return None


def _check_version(data: bytes) -> bool:
    """Return whether a file is marked as a baseline. Raises `ValueError` if it is one of another version."""
    content = _parse(data)
    if isinstance(content, dict) and content.get("format") == FORMAT:
        version = content.get("version")
    elif content is None and data.lstrip().startswith(b"{") and (marker := _MARKER.search(data, 0, 200)):
        version = int(marker[1])
    else:
        return False
    if type(version) is not int or version < 1:
        raise ValueError('the "version" of a baseline must be a positive integer')
    if version > VERSION:
        raise ValueError(f"the baseline has version {version}: this crdkit reads up to {VERSION}, use a newer one")
    return True


def _is_unmarked_baseline(content: Json) -> bool:
    """Return whether JSON is the output of ``-o json``, or has only findings with only the keys of a baseline."""
    if not isinstance(content, dict) or not isinstance(content.get("findings"), list):
        return False
    return _REPORT_KEYS.issubset(content) or (len(content) == 1 and all(map(_is_entry, content["findings"])))


def _is_entry(entry: Json) -> bool:
    if not isinstance(entry, dict) or not entry.keys() <= {*_KEYS, "file", "covers"}:
        return False
    return ("object" in entry) != ("file" in entry) and "message" in entry and entry.get("severity") in list(Severity)


def identity_of(finding: Finding) -> BaselineEntry:
    """Return the entry that accepts a finding."""
    return _identity(_entry(finding))


def _entry(finding: Finding) -> JsonObject:
    return _without_places(finding_json(finding))


def _without_places(finding: JsonObject) -> JsonObject:
    """Return the parts of a finding that stay the same if it moves, or if its path is written in another way.

    The file stands in for the object if there is none. The message of a parser or a renderer can name places too.
    """
    entry = {key: finding[key] for key in _KEYS if finding.get(key)}
    message = without_credentials(entry.get("message", ""))
    if "object" in entry:
        return entry | {"object": _RENDERED_FROM.sub("", entry["object"]), "message": _OTHER_PLACE.sub(r"\1", message)}
    file, message = (text.replace(f"{Path.cwd()}{os.sep}", "") for text in (finding["file"], message))
    return entry | {"file": os.path.normpath(file), "message": _POSITION.sub("", message)}


def _identity(entry: JsonObject) -> BaselineEntry:
    """Return the values by which findings are compared."""
    field = entry.get("field", "")
    rule = entry.get("rule", "")
    message = entry.get("message", "")
    # The API server's errors, and findings in a list, can repeat a path. Other brackets may belong to a quoted schema.
    if not rule or _INDEX.search(field):
        message = _INDEX.sub("[]", message)
    if rule:  # A baseline may quote a pattern with its backslashes doubled.
        message = _BACKSLASHES.sub(r"\\", message)
    subject = entry.get("object") or entry["file"]
    return BaselineEntry(subject, entry.get("severity", ""), rule, _INDEX.sub("[]", field), message)
