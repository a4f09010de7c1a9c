"""Remembers the values of Secrets and tokens, and hides their copies in the text that leaves the process.

A trace is meant to be uploaded from CI, and operators copy a password into variables, annotations, messages and logs.
Nothing marks those copies, so each file and report is searched for all values. Inside the process, text stays as it
is, so that a test can assert on it.
"""

from __future__ import annotations

import base64
import hashlib
import os
import re
import threading
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from functools import cache, cached_property, lru_cache, partial
from itertools import chain, islice, zip_longest
from typing import TYPE_CHECKING, Final, NamedTuple
from weakref import WeakSet

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import mapping_at, string_at
from crdkit.apiserver.trace.names import COMMON_WORDS, PUBLIC, WORD, Names, may_be_in_name

if TYPE_CHECKING:
    from crdkit.apiserver.trace.copies import Finder
    from crdkit.apiserver.trace.needles import Copy
    from crdkit.apiserver.trace.patterns import Alternatives
    from crdkit.apiserver.trace.pieces import Pieces

# ruff: noqa: PLC0415 (the search is loaded only when there is text to hide, to keep start-up fast)

MIN_LENGTH: Final = 6
"""A shorter value, such as ``5432`` or ``true``, is hidden only in its Secret. Elsewhere it would match by chance."""
MAX_BYTES: Final = 32 * 1024 * 1024
"""The limit on the remembered values. Beyond it, the oldest are forgotten."""
PLACEHOLDER: Final = re.compile(r"\(hidden(?: \w+)?\)")
"""Matches the text that stands for a hidden value."""
_VALUE_BYTES: Final = 6000
"""The cost of a value apart from its text, which is about its share of the patterns that find the values."""
_MAX_UNENCODED_BYTES: Final = 48
"""The size of 64 characters of base64 after decoding. A longer text is unlikely to be a password."""
_MAX_KEYS: Final = 1000
"""How many values of one Secret are remembered, so that its write does not hold up other clients."""
_MAX_BLOBS: Final = 10_000
_MAX_CLEAN_STRINGS: Final = 20_000
_MAX_CACHED_LENGTH: Final = 4096
_KEY: Final = os.urandom(32)
"""The key of the hash in a placeholder. With it, a placeholder does not help to guess its value."""

_VALUE: Final = "value"
_PLAIN_TOKEN: Final = re.compile(rb"[\w.-]+")
_TIME: Final = re.compile(r"\d{4}-\d\d-\d\dT[\d:.+Z-]{8,24}")
_SCALAR: Final = re.compile(rf"(?i:true|false|yes|no)|\d{{1,3}}|v?\d{{1,3}}(?:\.\d{{1,3}}){{2}}|{_TIME.pattern}")
"""Matches a switch, a small number, a version or a time."""
_SECRET_KIND: Final = re.compile(rb'kind\\++":\\++"Secret\\')
_QUOTED_OBJECT: Final = re.compile(rb'(?<=Invalid value: )\\*+"\{(?:[^\n]*\}\\*+"|[^\n]*+)')
"""Matches the whole object in the error for a patch that cannot be decoded."""
_KEY_TYPES: Final = (b"", b"RSA ", b"EC ", b"DSA ", b"OPENSSH ", b"ENCRYPTED ")
_ENCODED_KEYS: Final = [base64.b64encode(b"-----BEGIN %sPRIVATE KEY" % name)[:28] for name in _KEY_TYPES]
_CREDENTIAL: Final = re.compile(
    b"|".join(
        [
            rb"eyJ[\w-]{10,}+(?:\.[\w-]*+){0,2}=*+",
            rb"-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----(?>[^-]++|-(?!----))*+-----END [A-Z ]{1,40}-----",
            rb"-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----(?>(?>\s|\\++[nrt])*+[\w+/=]{16,}+)*+",  # One that was cut off.
            *(prefix + rb"[\w+/=]*+" for prefix in _ENCODED_KEYS),
        ]
    )
)
"""Matches a JSON Web Token, and a PEM private key, also in base64."""
_KEY_END: Final = re.compile(
    rb"-----YEK ETAVIRP[A-Z ]{0,20} DNE-----(?>(?>[\s|]|[nrt]\\++)++[A-Za-z0-9+/=]{4,}+(?! \w))*+"
)
"""Matches the last lines of a private key in a reversed text. Of a program's output, a report has only the end."""
_CREDENTIAL_SIGNS: Final = (b"eyJ", b"PRIVATE KEY-----", *_ENCODED_KEYS)
_SIGNS: Final = (*_CREDENTIAL_SIGNS, b"Invalid value: ", b'"key":"/registry/secrets/')
"""The RE2 patterns for a text that may have something to hide, whichever values are known."""


def _size_of(value: bytes) -> int:
    return len(value) + _VALUE_BYTES


class _Group:
    """Some values that are searched for together. Nothing is compiled until there is a text to search."""

    def __init__(self, values: Iterable[bytes], names: Names, tokens: Sequence[bytes]) -> None:
        self.values = list(values)
        self._tokens = tokens
        self.names = names

    @cached_property
    def finder(self) -> Finder[bytes]:
        from crdkit.apiserver.trace.copies import Finder
        from crdkit.apiserver.trace.pieces import blobs_in

        # Each value gets its first blob before any gets its second, so large files cannot crowd out a token.
        rounds = zip_longest(*map(blobs_in, reversed(self.values)))
        blobs = islice(filter(None, chain.from_iterable(rounds)), _MAX_BLOBS)
        return Finder((value, value) for value in (*self.values, *blobs) if not self.names.is_public(value))

    @cached_property
    def pieces(self) -> Pieces:
        from crdkit.apiserver.trace.pieces import Pieces

        # Every server has tokens, and with no pieces a run without Secrets saves this search.
        whole = {token for token in self._tokens if _PLAIN_TOKEN.fullmatch(token)}
        return Pieces(value for value in self.values if value not in whole and not WORD.fullmatch(value))

    def copies(self, data: bytes) -> Iterator[Copy[bytes]]:
        # An object with the name may have been created since the values were compiled.
        return (copy for copy in self.finder.copies(data) if not (copy.label and self.names.is_public(copy.label)))


def _may_be_secret(data: bytes) -> bool:
    return len(data) >= MIN_LENGTH and data[:20].lower() not in COMMON_WORDS


@cache
def _signs() -> Alternatives:
    from crdkit.apiserver.trace.copies import SIGNS
    from crdkit.apiserver.trace.patterns import Alternatives

    return Alternatives([*SIGNS, *_SIGNS])


class _Style(NamedTuple):
    """How placeholders are written."""

    has_digests: bool = True
    """Otherwise each is ``(hidden)``, so that a report is the same in each run."""
    marks_base64: bool = False
    """Whether an encoded copy is ``base64(hidden 3fa2b1c0)``. A failed comparison with its value then makes sense."""


class Redactor:
    """Hides some values, and whatever has the form of a token or a private key. It is thread-safe.

    Each is replaced by a placeholder such as ``(hidden 3fa2b1c0)``, which in one process is the same for equal values.
    """

    def __init__(self, groups: Sequence[_Group], style: _Style) -> None:
        self._groups = groups
        self._style = style
        # The same strings are in each version of an object. The cache has no reference to self, and is freed with it.
        self._cached = lru_cache(maxsize=4096)(partial(_hidden, groups, style))
        self._names = list({id(group.names): group.names for group in groups}.values())
        self._name_count = 0
        self._clean: set[bytes] = set()

    def find(self, data: bytes, position: int = 0) -> int:
        """Return the next place in some JSON that may have to be hidden, or its length. See also `has_piece`."""
        return min([_signs().first(data, position), *(group.finder.first(data, position) for group in self._groups)])

    def has_piece(self, data: bytes) -> bool:
        """Return whether a string in some JSON may have a piece of a value. `find` sees only whole values."""
        if not (pieces := _pieces_of(self._groups)):
            return False
        from crdkit.apiserver.trace.pieces import shared

        strings = set(data.replace(b"\\\\", b"\\u005c").replace(b'\\"', b"\\u0022").split(b'"')[1::2]) - self._clean
        if len(self._clean) > _MAX_CLEAN_STRINGS:
            self._clean = set()
        text = b"\0".join(strings)
        if shared(text, pieces, partial(_is_name, self._names, text)):
            return True
        self._clean.update(string for string in strings if len(string) <= _MAX_CACHED_LENGTH)
        return False

    def add_terms(self, data: bytes) -> None:
        """Let the keys and the types in some compact JSON stay readable where a value has them inside."""
        for names in self._names:
            names.add_terms(data)

    def text(self, text: str, *, keeps_lines: bool = False) -> str:
        """Return a text without its secrets. With ``keeps_lines``, the line breaks in one follow its placeholder."""
        if len(text) < MIN_LENGTH // 3:  # A character has up to three bytes.
            return text
        if keeps_lines or len(text) > _MAX_CACHED_LENGTH:
            return _hidden(self._groups, self._style, text, keeps_lines=keeps_lines)
        if (count := sum(map(len, self._names))) != self._name_count and self._cached(text) != text:
            self._name_count = count  # What was hidden may be a name by now.
            self._cached.cache_clear()
        return self._cached(text)

    def is_in(self, text: str) -> bool:
        """Return whether a text has a secret."""
        return self.text(text) != text

    def strings(self, value: Json, kept: Sequence[str] = ()) -> Json:
        """Return JSON without the secrets in its strings, except under the keys that are ``kept``.

        Keys stay, since a password can be a word such as ``status``. So do the words in a container's name and image.
        """
        if isinstance(value, dict):
            result = {name: item if name in kept else self.strings(item, kept) for name, item in value.items()}
            if "image" not in value:  # It is no container.
                return result
            for name in ("name", "image"):
                if isinstance(text := value.get(name), str) and result[name] != text:
                    result[name] = _hidden(self._groups, self._style, text, is_name=True)
            return result
        if isinstance(value, list | tuple):
            return [self.strings(item, kept) for item in value]
        return self.text(value) if isinstance(value, str) else value

    def secret(self, obj: JsonObject) -> None:
        """Hide all values of a Secret in place, however short, and its annotations.

        An annotation can have a copy, a hash or an earlier password. It stays only if it is a scalar or lists keys.
        """
        data = mapping_at(obj, "data")
        copies = set()
        for name, value in data.items():
            if not PLACEHOLDER.fullmatch(value or ""):
                decoded = _decoded(value or "").strip()
                copies |= {value, decoded.decode(errors="replace")}
                data[name] = _placeholder(decoded, self._style.has_digests)
        annotations = mapping_at(obj, "metadata", "annotations")
        keys = {"", *data, *map(bytes.decode, COMMON_WORDS)}
        for name, text in annotations.items():
            is_plain = _SCALAR.fullmatch(text) or keys.issuperset(text.split(","))
            if not PLACEHOLDER.fullmatch(text) and (not is_plain or any(copy and copy in text for copy in copies)):
                annotations[name] = _placeholder(text.encode(errors="replace"), self._style.has_digests)


def _placeholder(value: bytes, has_digest: bool) -> str:
    return f"(hidden {hashlib.blake2b(value, key=_KEY, digest_size=4).hexdigest()})" if has_digest else "(hidden)"


def _pieces_of(groups: Sequence[_Group]) -> list[Pieces]:
    return [group.pieces for group in groups if group.pieces]


def _is_name(names: Iterable[Names], data: bytes, start: int, end: int) -> bool:
    return any(some.cover(data, start, end) for some in names)


def _found(groups: Sequence[_Group], data: bytes, *, is_name: bool) -> list[tuple[int, int, bytes, bool]]:
    """Return the start, the end and the value of each secret in a text, and whether it is in base64."""
    from crdkit.apiserver.trace.pieces import shared

    def stays(start: int, end: int) -> bool:
        if is_name and may_be_in_name(data[start:end]):
            return True
        return _is_name((group.names for group in groups), data, start, end)

    copies = (copy for group in groups for copy in group.copies(data))
    found = [(start, end, label or data[start:end], is_encoded) for start, end, label, is_encoded in copies]
    if is_name:
        found = [span for span in found if not WORD.fullmatch(data, span[0], span[1])]
    # Of equal spans, the first names the placeholder. JSON in base64 is a known value, though it looks like a token.
    spans = list(_credentials(data))
    is_whole = any(end - start == len(data) for start, end, _, _ in found)
    if not is_whole and not _TIME.fullmatch(data[:50].decode("latin-1")):  # The readers of a trace parse its times.
        spans += shared(data, _pieces_of(groups), stays)
    return found + [(start, end, data[start:end], False) for start, end in spans]


def _hidden(
    groups: Sequence[_Group], style: _Style, text: str, *, keeps_lines: bool = False, is_name: bool = False
) -> str:
    """Return a text with one placeholder for each series of copies that overlap or touch."""
    data = text.encode(errors="replace")
    found = _found(groups, data, is_name=is_name)
    if not found:
        return text
    spans: list[tuple[int, int, bytes, bool]] = []
    for start, end, value, is_encoded in sorted(found, key=lambda span: (span[0], -span[1])):
        if spans and start <= spans[-1][1]:
            spans[-1] = spans[-1][0], max(spans[-1][1], end), *spans[-1][2:]
        else:
            spans.append((start, end, value, is_encoded))
    pieces = []
    copied = 0
    placeholder = cache(partial(_placeholder, has_digest=style.has_digests))
    for start, end, value, is_encoded in spans:
        mark = "base64" if is_encoded and style.marks_base64 else ""
        line_breaks = "\n" * data.count(b"\n", start, end) if keeps_lines else ""
        pieces += [data[copied:start].decode(errors="replace"), mark, placeholder(value), line_breaks]
        copied = end
    return "".join([*pieces, data[copied:].decode(errors="replace")])


def _credentials(data: bytes) -> Iterator[tuple[int, int]]:
    """Yield the start and the end of what is secret because of its form."""
    if any(sign in data for sign in _CREDENTIAL_SIGNS):
        yield from (match.span() for match in _CREDENTIAL.finditer(data))
        yield from ((len(data) - match.end(), len(data) - match.start()) for match in _KEY_END.finditer(data[::-1]))
    if b"Invalid value: " in data and _SECRET_KIND.search(data):
        yield from (match.span() for match in _QUOTED_OBJECT.finditer(data))


_lock: Final = threading.RLock()
_of_servers: Final[WeakSet[SecretValues]] = WeakSet()
_of_last_servers: Final[deque[SecretValues]] = deque(maxlen=16)
"""Keeps the values of the last servers alive, since a test that has stopped its server can still fail with one."""
_is_pinning: Final = threading.Event()


class SecretValues:
    """The values that some Secrets have had, and some static tokens. It is thread-safe."""

    def __init__(self, tokens: Iterable[str] = (), *, has_digests: bool = True) -> None:
        encoded = (token.encode(errors="replace") for token in tokens)
        self._tokens = [token for token in encoded if len(token) >= MIN_LENGTH]
        self._has_digests = has_digests
        self._names = Names()
        self._values: dict[bytes, bool] = {}
        """The values, and whether each has been added since `mark`."""
        self._pinned: set[bytes] = set()
        self._unstored: set[bytes] = set()
        """The values that only rejected writes have had. A client needs no permission to add these."""
        self.has_additions = False
        """Whether any value has been added since `mark`."""
        self._regroup()

    def publish(self) -> None:
        """Let `redactor_for_process` hide these values. They outlast their server until `forget_stopped_servers`."""
        with _lock:
            _of_servers.add(self)
            _of_last_servers.append(self)

    def mark(self) -> None:
        """Let `forget_earlier` forget the values that are known now, unless they are added again or were `pinned`."""
        with _lock:
            self._values = {value: value in self._pinned for value in self._values}
            self.has_additions = False

    def forget_earlier(self) -> None:
        """Forget the values of Secrets that have not been added since `mark`."""
        with _lock:
            if not all(self._values.values()):
                self._values = {value: True for value, is_recent in self._values.items() if is_recent}
                self._regroup()

    def _regroup(self) -> None:
        self._size = sum(map(_size_of, self._values))
        self._unstored &= self._values.keys()
        self._groups: list[_Group] = []
        self._ungrouped = [*self._tokens, *self._values]
        self._redactor: Redactor | None = None

    def _groups_and_redactor(self) -> tuple[Sequence[_Group], Redactor]:
        """Give the new values a group. It takes in each group that is not larger, so that there are few."""
        with _lock:
            if self._redactor is None:
                groups, values = list(self._groups), self._ungrouped
                while groups and len(groups[-1].values) <= len(values):
                    values = [*groups.pop().values, *values]
                self._groups = [*groups, _Group(values, self._names, self._tokens)] if values else groups
                self._ungrouped = []
                self._redactor = Redactor(self._groups, _Style(self._has_digests))
            return self._groups, self._redactor

    def redactor(self) -> Redactor:
        """Return a redactor for the values that are known now. It is the same one until more become known."""
        return self._groups_and_redactor()[1]

    def add_name(self, path: str, *, is_host: bool = False) -> None:
        """Remember the name of an object, or its key. An ordinary word that names one is public, even if it is a value.

        So is any name that ``is_host``. The Secret of a database often has its Service, as in ``host: orders-rw``.
        """
        data = path.encode(errors="replace")
        name = data.rpartition(b"/")[2]
        with _lock:
            self._names.add_labels(data)
            if is_host or WORD.fullmatch(name):
                self._names.add(PUBLIC, [name])

    def add_terms(self, data: bytes) -> None:
        """Remember the keys and the kind of an object in compact JSON. They stay readable unless they are a value."""
        with _lock:
            self._names.add_terms(data)

    def add_secret(self, secret: Json, *, is_stored: bool = True) -> None:
        """Remember the values of a Secret or of a patch for one, which need not be valid."""
        # The user in postgres-credentials is often postgres, and the Secret of a token has the name of its namespace.
        public = "/".join(string_at(secret, "metadata", name) for name in ("namespace", "name"))
        if is_stored:
            self.add_terms(json.encode(dict.fromkeys(islice(mapping_at(secret, "data"), _MAX_KEYS))))
        for data in _with_unencoded(islice(_values(secret), _MAX_KEYS)):
            if _may_be_secret(stripped := data.strip()) and stripped not in public.encode(errors="replace"):
                self._add(stripped, is_stored=is_stored)

    def _add(self, value: bytes, *, is_stored: bool = True) -> None:
        with _lock:
            is_new = value not in self._values
            self._values[value] = self.has_additions = True
            if _is_pinning.is_set():
                self._pinned.add(value)
            if is_stored:
                self._unstored.discard(value)
            elif is_new:
                self._unstored.add(value)
            if not is_new:
                return
            self._size += _size_of(value)
            self._ungrouped.append(value)
            self._redactor = None
            if self._size > MAX_BYTES:
                self._forget_oldest()

    def _forget_oldest(self) -> None:
        """Free a quarter of the limit. If rejected writes have filled half of it, only their values are forgotten."""
        quarter = MAX_BYTES // 4
        excess = self._size - MAX_BYTES + quarter
        unstored = [value for value in self._values if value in self._unstored]
        for value in unstored if sum(map(_size_of, unstored)) > excess + quarter else list(self._values):
            del self._values[value]
            self._pinned.discard(value)
            if (excess := excess - _size_of(value)) <= 0:
                break
        self._regroup()

    def exported(self) -> set[tuple[str, str]]:
        """Return all values and names in a form for JSON, from which `add_exported` restores them."""
        with _lock:
            by_sort = {_VALUE: [*self._tokens, *self._values], **self._names.by_sort}
            return {(sort, data.decode("latin-1")) for sort, items in by_sort.items() for data in list(items)}

    def add_exported(self, items: Iterable[Sequence[str]]) -> None:
        """Remember what another process has `exported`."""
        with _lock:
            for sort, text in items:
                if sort == _VALUE:
                    self._add(text.encode("latin-1"))
                else:
                    self._names.add(sort, [text.encode("latin-1")])


def redactor_for_manifests(manifests: Iterable[JsonObject]) -> Redactor:
    """Return a redactor for the Secrets among some manifests, whose placeholder is the same in each run."""
    values = SecretValues(has_digests=False)
    for manifest in manifests:
        values.add_name(string_at(manifest, "metadata", "name"))
        values.add_terms(json.encode(manifest))
        if manifest.get("kind") == "Secret":
            values.add_secret(manifest)
    return values.redactor()


def published() -> list[SecretValues]:
    """Return the values of each server in this process, and those that other processes have sent to it."""
    with _lock:
        return list(_of_servers)


@contextmanager
def pinned() -> Iterator[None]:
    """Keep the values that any server gets in this block, also after a reset or after the server has stopped."""
    with ExitStack() as stack:
        if not _is_pinning.is_set():
            _is_pinning.set()
            stack.callback(_is_pinning.clear)
        yield


def forget_stopped_servers() -> None:
    """Let the values of the servers that have stopped be freed, unless some were `pinned`."""
    with _lock:
        kept = [values for values in _of_last_servers if values._pinned]  # noqa: SLF001
        _of_last_servers.clear()
        _of_last_servers.extend(kept)


def redactor_for_process(*, has_digests: bool = True, marks_base64: bool = False) -> Redactor:
    """Return a redactor for all that is `published`, for text that may come from any server."""
    groups = [group for values in published() for group in values._groups_and_redactor()[0]]  # noqa: SLF001
    return Redactor(groups, _Style(has_digests, marks_base64))


def _values(secret: Json) -> Iterator[bytes]:
    """Yield the decoded values of a Secret or a patch. What should be base64 and is not counts as written."""
    if isinstance(secret, list):
        fields = [
            (string_at(step, "path").split("/")[1:], step.get("value")) for step in secret if isinstance(step, dict)
        ]
    else:
        fields = [([name], value) for name, value in secret.items()] if isinstance(secret, dict) else []
    for path, content in fields:
        if path[:1] not in (["data"], ["stringData"]):
            continue
        for _, value in paths.scalars(content):
            is_encoded = path[0] == "data" and isinstance(value, str)
            yield _decoded(value) if is_encoded else str(value).encode(errors="replace")


def _with_unencoded(values: Iterable[bytes]) -> Iterator[bytes]:
    """Yield some values, and also the base64 of each value that may be a password which nobody has encoded.

    Such a password can be valid base64 by chance, and then decodes to noise.
    """
    for data in values:
        yield data
        if len(data) <= _MAX_UNENCODED_BYTES and len(data) % 3 == 0 and not data.isascii():
            yield base64.b64encode(data)


def _decoded(value: str) -> bytes:
    with suppress(ValueError):
        return base64.b64decode(value.replace("\n", ""), validate=True)
    return value.encode(errors="replace")
