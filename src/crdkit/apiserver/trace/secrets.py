"""Remembers the values of Secrets and tokens, and hides their copies in the text that leaves the process.

A trace is meant to be uploaded from CI, and operators copy a password into variables, annotations, messages and logs.
Nothing marks those copies, so each file and report is searched for all values. Inside the process, text stays as it
is, so that a test can assert on it.
"""

from __future__ import annotations

import base64
import enum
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

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import mapping_at, string_at

if TYPE_CHECKING:
    from crdkit.apiserver.trace.copies import Finder
    from crdkit.apiserver.trace.needles import Copy
    from crdkit.apiserver.trace.patterns import Alternatives

# ruff: noqa: PLC0415 (the search is loaded only when there is text to hide, to keep start-up fast)

MIN_LENGTH: Final = 6
"""A shorter value, such as ``5432`` or ``true``, is hidden only in its Secret. Elsewhere it would match by chance."""
MAX_BYTES: Final = 32 * 1024 * 1024
"""The limit on the remembered values. Beyond it, the oldest are forgotten."""
PLACEHOLDER: Final = re.compile(r"\(hidden(?: \w+)?\)")
"""Matches the text that stands for a hidden value."""
_VALUE_BYTES: Final = 6000
"""The cost of a value apart from its text, which is about its share of the patterns that find the values."""
_COMMON_WORDS: Final = frozenset(b"secret secrets password username database default example localhost system".split())
"""What the Secrets of tests often hold. Hiding these words in every name and message would protect nothing."""
_SWITCHES: Final = frozenset([b"enabled", b"disabled", b"required", b"optional"])
"""What follows a key such as ``require-token`` in a configuration file, and is no password."""
_WORD: Final = re.compile(r"[A-Za-z][a-z]{5,11}")
"""Matches a value that may be an ordinary word, such as a user's name."""
_MAX_UNENCODED_BYTES: Final = 48
"""The size of 64 characters of base64 after decoding. A longer text is unlikely to be a password."""
_MAX_NAMES: Final = 10_000
_MAX_KEYS: Final = 1000
"""How many values of one Secret are remembered, so that its write does not hold up other clients."""
_MAX_PARTS: Final = 200
"""How many passwords are taken from one value."""
_MAX_ALL_PARTS: Final = 10_000
_MAX_CACHED_LENGTH: Final = 4096
_KEY: Final = os.urandom(32)
"""The key of the hash in a placeholder. With it, a placeholder does not help to guess its value."""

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


class _Sort(enum.StrEnum):
    """What a remembered text is."""

    VALUE = "value"
    PASSWORD = "password"  # noqa: S105 (not one itself)
    """A value whose key says that it is a password."""
    PART = "part"
    """A password inside a value."""
    NAME = "name"
    """The name of an object."""
    NAME_PART = "name part"
    """An ordinary word in such a name."""
    PUBLIC = "public"
    """An ordinary word that is a whole name, or the name of a Service."""


class _Value(NamedTuple):
    sort: _Sort
    data: bytes


def _size_of(value: _Value) -> int:
    return len(value.data) + _VALUE_BYTES


class _Names:
    """The names of objects. A value that only repeats one is no secret, and hiding it would make a trace unreadable."""

    def __init__(self) -> None:
        self.by_sort: dict[_Sort, set[bytes]] = {sort: set() for sort in (_Sort.NAME, _Sort.NAME_PART, _Sort.PUBLIC)}

    def add(self, sort: _Sort, name: bytes) -> None:
        if len(self.by_sort[sort]) < _MAX_NAMES:
            self.by_sort[sort].add(name)

    def has(self, value: _Value) -> bool:
        sort, data = value
        if sort is _Sort.PART and data.partition(b".")[0] in self.by_sort[_Sort.NAME]:
            return True
        is_name_part = sort is not _Sort.PASSWORD and data.lower() in self.by_sort[_Sort.NAME_PART]
        return is_name_part or data in self.by_sort[_Sort.PUBLIC]


class _Group:
    """Some values that are searched for together. Nothing is compiled until there is a text to search."""

    def __init__(self, values: Iterable[_Value], names: _Names) -> None:
        self.values = list(values)
        self._names = names

    @cached_property
    def finder(self) -> Finder[_Value]:
        from crdkit.apiserver.trace.copies import Finder

        # Each value gets its first part before any gets its second, so large files cannot crowd out a URL's password.
        rounds = zip_longest(*(_parts(value.data) for value in reversed(self.values)))
        parts = islice(filter(None, chain.from_iterable(rounds)), _MAX_ALL_PARTS)
        return Finder((value.data, value) for value in (*self.values, *parts) if not self._names.has(value))

    def copies(self, data: bytes) -> Iterator[Copy[_Value]]:
        # An object with the name may have been created since the values were compiled.
        return (copy for copy in self.finder.copies(data) if not (copy.label and self._names.has(copy.label)))


def _parts(data: bytes) -> list[_Value]:
    from crdkit.apiserver.trace.passwords import passwords_in

    found = (part.encode(errors="replace") for part in passwords_in(data.decode(errors="replace")))
    parts = (part for part in found if part != data and _may_be_secret(part) and part not in _SWITCHES)
    return [_Value(_Sort.PART, part) for part in islice(parts, _MAX_PARTS)]


def _may_be_secret(data: bytes) -> bool:
    return len(data) >= MIN_LENGTH and data[:20].lower() not in _COMMON_WORDS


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

    def find(self, data: bytes, position: int = 0) -> int:
        """Return the next place in some JSON or text that may have to be hidden, or its length if there is none."""
        return min([_signs().first(data, position), *(group.finder.first(data, position) for group in self._groups)])

    def text(self, text: str, *, keeps_lines: bool = False) -> str:
        """Return a text without its secrets. With ``keeps_lines``, the line breaks in one follow its placeholder."""
        if len(text) < MIN_LENGTH // 3:  # A character has up to three bytes.
            return text
        if keeps_lines or len(text) > _MAX_CACHED_LENGTH:
            return _hidden(self._groups, self._style, text, keeps_lines=keeps_lines)
        return self._cached(text)

    def is_in(self, text: str) -> bool:
        """Return whether a text has a secret."""
        return self.text(text) != text

    def strings(self, value: Json, kept: Sequence[str] = ()) -> Json:
        """Return JSON without the secrets in its strings, except under the keys that are ``kept``.

        Keys stay, since a password can be a word such as ``status``.
        """
        if isinstance(value, dict):
            return {name: item if name in kept else self.strings(item, kept) for name, item in value.items()}
        if isinstance(value, list | tuple):
            return [self.strings(item, kept) for item in value]
        return self.text(value) if isinstance(value, str) else value

    def secret(self, obj: JsonObject) -> None:
        """Hide all values of a Secret in place, however short, and its annotations.

        An annotation can have a copy, a hash or an earlier password. It stays only if it is a setting or lists keys.
        """
        from crdkit.apiserver.trace.passwords import is_setting

        data = mapping_at(obj, "data")
        copies = set()
        for name, value in data.items():
            if not PLACEHOLDER.fullmatch(value or ""):
                decoded = _decoded(value or "").strip()
                copies |= {value, decoded.decode(errors="replace")}
                data[name] = _placeholder(decoded, self._style.has_digests)
        annotations = mapping_at(obj, "metadata", "annotations")
        keys = {"", *data, *map(bytes.decode, _COMMON_WORDS)}
        for name, text in annotations.items():
            is_plain = is_setting(name, text) or keys.issuperset(text.split(","))
            if not PLACEHOLDER.fullmatch(text) and (not is_plain or any(copy and copy in text for copy in copies)):
                annotations[name] = _placeholder(text.encode(errors="replace"), self._style.has_digests)


def _placeholder(value: bytes, has_digest: bool) -> str:
    return f"(hidden {hashlib.blake2b(value, key=_KEY, digest_size=4).hexdigest()})" if has_digest else "(hidden)"


def _hidden(groups: Sequence[_Group], style: _Style, text: str, *, keeps_lines: bool = False) -> str:
    """Return a text with one placeholder for each series of copies that overlap or touch."""
    data = text.encode(errors="replace")
    copies = (copy for group in groups for copy in group.copies(data))
    found = [(start, end, label.data if label else data[start:end], encoded) for start, end, label, encoded in copies]
    # Of equal spans, the first names the placeholder. JSON in base64 is a known value, though it looks like a token.
    found += [(start, end, data[start:end], False) for start, end in _credentials(data)]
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
        self._tokens = [_Value(_Sort.PASSWORD, token) for token in encoded if len(token) >= MIN_LENGTH]
        self._has_digests = has_digests
        self._names = _Names()
        self._values: dict[_Value, bool] = {}
        """The values, and whether each has been added since `mark`."""
        self._pinned: set[_Value] = set()
        self._unstored: set[_Value] = set()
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
                self._groups = [*groups, _Group(values, self._names)] if values else groups
                self._ungrouped = []
                self._redactor = Redactor(self._groups, _Style(self._has_digests))
            return self._groups, self._redactor

    def redactor(self) -> Redactor:
        """Return a redactor for the values that are known now. It is the same one until more become known."""
        return self._groups_and_redactor()[1]

    def add_name(self, name: str, *, is_host: bool = False) -> None:
        """Remember the name of an object. An ordinary word that names an object is public, even if a Secret has it.

        So is any name that ``is_host``. The Secret of a database often has its Service, as in ``host: orders-rw``.
        A word in a longer name is public unless it is a password.
        """
        data = name.encode(errors="replace")
        with _lock:
            self._names.add(_Sort.PUBLIC if is_host or _WORD.fullmatch(name) else _Sort.NAME, data)
            for word in data.replace(b".", b"-").split(b"-"):
                if len(word) >= MIN_LENGTH and word.isalpha() and _WORD.fullmatch(word.decode()):
                    self._names.add(_Sort.NAME_PART, word)

    def add_secret(self, secret: Json, *, is_stored: bool = True) -> None:
        """Remember the values of a Secret or of a patch for one, which need not be valid."""
        from crdkit.apiserver.trace.passwords import is_password_key

        # The user in postgres-credentials is often postgres, and the Secret of a token has the name of its namespace.
        public = "/".join(string_at(secret, "metadata", name) for name in ("namespace", "name"))
        for key, data in _with_unencoded(islice(_values(secret), _MAX_KEYS)):
            if _may_be_secret(stripped := data.strip()) and stripped not in public.encode(errors="replace"):
                self._add(
                    _Value(_Sort.PASSWORD if is_password_key(key) else _Sort.VALUE, stripped), is_stored=is_stored
                )

    def _add(self, value: _Value, *, is_stored: bool = True) -> None:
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
            names = [(sort, name) for sort, names in self._names.by_sort.items() for name in names]
            return {(sort.value, data.decode("latin-1")) for sort, data in (*self._tokens, *self._values, *names)}

    def add_exported(self, items: Iterable[Sequence[str]]) -> None:
        """Remember what another process has `exported`."""
        with _lock:
            for name, text in items:
                sort = _Sort(name)
                if sort in self._names.by_sort:
                    self._names.add(sort, text.encode("latin-1"))
                else:
                    self._add(_Value(sort, text.encode("latin-1")))


def redactor_for_manifests(manifests: Iterable[JsonObject]) -> Redactor:
    """Return a redactor for the Secrets among some manifests, whose placeholder is the same in each run."""
    values = SecretValues(has_digests=False)
    for manifest in manifests:
        values.add_name(string_at(manifest, "metadata", "name"))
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


def _values(secret: Json) -> Iterator[tuple[str, bytes]]:
    """Yield the keys and decoded values of a Secret or a patch. What should be base64 and is not counts as written."""
    if isinstance(secret, list):
        fields = [
            (string_at(step, "path").split("/")[1:], step.get("value")) for step in secret if isinstance(step, dict)
        ]
    else:
        fields = [([name], value) for name, value in secret.items()] if isinstance(secret, dict) else []
    for path, content in fields:
        for inner, value in paths.scalars(content) if path[:1] in (["data"], ["stringData"]) else ():
            is_encoded = path[0] == "data" and isinstance(value, str)
            yield str([*path, *inner][-1]), _decoded(value) if is_encoded else str(value).encode(errors="replace")


def _with_unencoded(values: Iterable[tuple[str, bytes]]) -> Iterator[tuple[str, bytes]]:
    """Yield some keys and values, and also the base64 of each value that may be a password which nobody has encoded.

    Such a password can be valid base64 by chance, and then decodes to noise.
    """
    for key, data in values:
        yield key, data
        if len(data) <= _MAX_UNENCODED_BYTES and len(data) % 3 == 0 and not data.isascii():
            yield key, base64.b64encode(data)


def _decoded(value: str) -> bytes:
    with suppress(ValueError):
        return base64.b64decode(value.replace("\n", ""), validate=True)
    return value.encode(errors="replace")
