"""Remembers the values of Secrets and tokens, and hides them wherever they appear.

A trace is meant to be uploaded from CI, and operators copy a password into variables, annotations, messages and logs.
Nothing marks those copies, so all text is searched for each value, in the forms that common libraries write.
"""

from __future__ import annotations

import base64
import hashlib
import json as stdlib_json
import os
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cache, cached_property, lru_cache
from itertools import islice, pairwise
from typing import Any, Final
from urllib.parse import quote, quote_plus

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import mapping_at

MIN_LENGTH: Final = 6
"""A shorter value, such as ``5432`` or ``true``, is hidden only in its Secret. Elsewhere it would match by chance."""
MAX_BYTES: Final = 32 * 1024 * 1024
"""The limit on the remembered values. Beyond it, the oldest are forgotten."""
PLACEHOLDER: Final = re.compile(r"\(hidden \w+\)")
"""Matches the text that stands for a hidden value."""
_VALUE_BYTES: Final = 1000
"""The cost of a value apart from its text, which also limits the size of the pattern that finds the values."""
_COMMON_WORDS: Final = (
    "secret",
    "secrets",
    "password",
    "username",
    "database",
    "default",
    "example",
    "localhost",
    "system",
)
"""What the Secrets of tests often hold. Hiding these words in every name and message would protect nothing."""
_WORD: Final = re.compile(r"[A-Za-z][a-z]{0,11}")
"""Matches a value that may be an ordinary word, such as a user's name."""
_NAME_START: Final = re.compile(r"\w[-.]")
_NAME_REST: Final = re.compile(r"[a-z]|-\w")
_MAX_NAMES: Final = 10_000
_MAX_KEYS: Final = 1000
"""How many values of one Secret are remembered, so that its write does not hold up other clients."""
_MAX_PRINTED_BYTES: Final = 32 * 1024
"""How much of one Secret is also searched for in rarer forms, which use much memory. Its shortest values come first."""
_SAMPLE_LENGTH: Final = 16
_MIN_SAMPLE_LENGTH: Final = 3
_MAX_NEWER: Final = 500
"""How many new values have a pattern of their own, so that a new Secret does not compile that for all values again."""
_PLAIN_RUN: Final = re.compile(r'[^\x00-\x1f"\\<>&\u2028\u2029]+')
"""Characters that JSON never escapes."""
_GAP: Final = re.compile(r"(?>(?:\n|\\++n)(?>[ \t\n]|\\++[nt])*+|\\++)++")
"""Matches what varies between copies of a value. Each quoting adds backslashes, and klog and YAML indent lines."""
_FOLD: Final = re.compile(f"(?>{_GAP.pattern}| ++)*+")
"""Matches what a copy has for a gap. One form of a value has a gap wherever YAML or pprint can fold a long line."""
_PPRINT_FOLD: Final = re.compile(rf"{_FOLD.pattern}(?>['\"]{_GAP.pattern}['\"](?>\\++t|{_GAP.pattern}| ++)*+)++")
"""Matches where pprint ends a string and begins another on the next line, also around a blank line or before a tab."""
_FOLDABLE: Final = re.compile(r" |\\(?:x..|u.{4}|U.{8}|.)")
"""Matches a space or an escape, after which PyYAML can fold a string in double quotes."""
_PROBED_PARTS: Final = 20
"""How many parts of a value must occur in a text before it is searched for the whole."""
_BYTES_PER_MATCH: Final = 20_000
"""How many bytes a plain search covers in the time that one match of a pattern takes."""
_SECRET_KIND: Final = re.compile(r'kind\\++":\\++"Secret\\')
_QUOTED_OBJECT: Final = re.compile(r'(?<=Invalid value: )\\*+"\{(?:[^\n]*\}\\*+"|[^\n]*+)')
"""Matches the whole object in the error for a patch that cannot be decoded."""
_SAFE_IN_URLS: Final = ("", "/", "$&+,;=", "$&+=:@", "$&+,/:;=@")
"""What Python leaves unescaped in a URL, and Go in a password, a path segment and a path."""
_KEY_TYPES: Final = ("", "RSA ", "EC ", "DSA ", "OPENSSH ", "ENCRYPTED ")
_ENCODED_KEYS: Final = [base64.b64encode(f"-----BEGIN {name}PRIVATE KEY".encode()).decode()[:28] for name in _KEY_TYPES]
_CREDENTIAL: Final = re.compile(
    "|".join(
        [
            r"eyJ[\w-]{10,}+(?:\.[\w-]*+){0,2}",
            r"-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----(?>[^-]++|-(?!----))*+-----END [A-Z ]{1,40}-----",
            r"-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----(?>(?>\s|\\++[nrt])*+[\w+/=]{16,}+)*+",  # One that was cut off.
            *(rf"{prefix}[\w+/=]*+" for prefix in _ENCODED_KEYS),
        ]
    )
)
"""Matches a JSON Web Token, and a PEM private key, also in base64."""
_CREDENTIAL_SAMPLES: Final = ("eyJ", "PRIVATE KEY-----", "Invalid value: ", *_ENCODED_KEYS)


class _Finder:
    """Finds out which of some values a text may contain, in a time that does not depend on their number."""

    def __init__(self, values: Iterable[str]) -> None:
        self.values = list(values)

    @cached_property
    def _by_sample(self) -> dict[bytes, list[str]]:
        by_sample: dict[bytes, list[str]] = {}
        for value in self.values:
            if len(sample := _sample(value)) >= _MIN_SAMPLE_LENGTH:
                by_sample.setdefault(sample, []).append(value)
        return by_sample

    @cached_property
    def _pattern(self) -> Any:
        import re2  # noqa: PLC0415 (start-up time)

        options = re2.Options()
        options.encoding = re2.Options.Encoding.LATIN1
        options.max_mem = 128 * 1024 * 1024
        return re2.compile(b"|".join(map(re2.escape, sorted(self._by_sample))), options)

    def find(self, data: bytes, position: int) -> int:
        """Return where the next sample of a value is in some JSON or text, or the length of that if there is none."""
        match = self._pattern.search(data, position) if self._by_sample else None
        return match.start() if match else len(data)

    def candidates(self, data: bytes) -> set[str]:
        """Return the values whose samples occur in some JSON or text."""
        samples: set[bytes] = set()
        start = -1
        matches_left = 100 + len(self._by_sample) * len(data) // _BYTES_PER_MATCH
        while (start := self.find(data, start + 1)) < len(data):  # Samples can overlap.
            matches_left -= 1
            if not matches_left:  # A value such as xxxxxx matches at each byte of a long run.
                samples = {sample for sample in self._by_sample if sample in data}
                break
            samples.update(data[start : start + length] for length in range(_MIN_SAMPLE_LENGTH, _SAMPLE_LENGTH + 1))
        return {value for sample in samples for value in self._by_sample.get(sample, ())}


def _sample(value: str) -> bytes:
    """Return a part of a value that is the same in JSON. It is from the middle, since all PEM files begin alike."""
    run = max(_PLAIN_RUN.findall(_GAP.sub("\n", value[:4096])), key=len, default="").encode(errors="replace")
    start = max(len(run) - _SAMPLE_LENGTH, 0) // 2
    return bytes(run[start : start + _SAMPLE_LENGTH])


class Redactor:
    """Hides some secret values, and whatever has the form of a token or a private key. It is thread-safe.

    Each is replaced by a placeholder such as ``(hidden 3fa2b1c0)``, which is the same for equal values. It is a hash
    with a random ``key`` that is as private as the values, so it does not help to guess the value. Without a key, the
    placeholder is ``(hidden)``.
    """

    def __init__(self, finders: Sequence[_Finder], key: bytes) -> None:
        self._finders = finders
        self.key = key
        self._parts = cache(_parts)  # The sample of a folded form is a single word, which many texts have.

    def with_key(self, key: bytes) -> Redactor:
        """Return a redactor for the same values that has the placeholders of another server."""
        return Redactor(self._finders, key)

    def values(self) -> set[str]:
        """Return the secret values, from which a `SecretValues` in another process can make the same redactor."""
        return {value for finder in self._finders for value in finder.values}.difference(_CREDENTIAL_SAMPLES)

    def placeholder(self, value: str) -> str:
        """Return the text that stands for a value."""
        return f"(hidden {self.digest(value.encode(errors='replace'))})" if self.key else "(hidden)"

    def digest(self, data: bytes) -> str:
        """Return a short text that is the same for equal data, and does not help to guess the data."""
        return hashlib.blake2b(data, key=self.key, digest_size=4).hexdigest()

    def find(self, data: bytes, position: int) -> int:
        """Return the next place in some JSON or text that may have to be hidden, or its length if there is none."""
        return min(finder.find(data, position) for finder in self._finders)

    def for_data(self, data: bytes, *, keeps_lines: bool = False) -> Callable[[str], str] | None:
        """Return a function that hides the secrets in the strings of some JSON or text, or None if it has none.

        With ``keeps_lines``, the line breaks in a secret follow its placeholder, so that later lines keep their number.
        """
        candidates = {value for finder in self._finders for value in finder.candidates(data)}
        if not candidates:
            return None
        # The longest come first, since they may contain others. A text comes before its folded form, which matches too.
        values = sorted(candidates.difference(_CREDENTIAL_SAMPLES), key=lambda value: (len(value), value), reverse=True)
        split_values = [(value, self._parts(value)) for value in values]

        def replacement(value: str, copy: str) -> str:
            line_breaks = "\n" * copy.count("\n") if keeps_lines else ""
            return self.placeholder(value) + line_breaks

        def hide(text: str) -> str:
            if _SECRET_KIND.search(text):
                text = _QUOTED_OBJECT.sub("(hidden)", text)
            for value, parts in split_values:
                if parts[0] in text and all(part in text for part in parts[1:_PROBED_PARTS]):
                    text = _replace(text, value, parts, replacement)
            return _CREDENTIAL.sub(lambda match: replacement(match[0], match[0]), text)

        return hide

    def text(self, text: str, *, keeps_lines: bool = False) -> str:
        """Return a text without its secrets, and with ``keeps_lines`` with the same number of lines."""
        hide = self.for_data(text.encode(errors="replace"), keeps_lines=keeps_lines)
        return hide(text) if hide else text

    def secret(self, obj: JsonObject) -> JsonObject:
        """Hide the values of a Secret in place, and return it. kubectl and other tools copy them into annotations."""
        for values in (mapping_at(obj, "data"), mapping_at(obj, "metadata", "annotations")):
            for name, value in values.items():
                values[name] = self.placeholder(value or "")
        return obj


def _replace(text: str, value: str, parts: Sequence[str], replacement: Callable[[str, str], str]) -> str:
    """Replace each copy of one form of a value in a text. ``replacement`` gets the form and the copy."""
    if _WORD.fullmatch(value):
        return _replace_word(text, value, replacement(value, value))
    if parts[0] == value:
        return text.replace(value, replacement(value, value))
    pieces = []
    copied = 0
    end = 0
    while (start := text.find(parts[0], end)) >= 0:
        end, is_copy = _match_parts(text, start, parts)
        if is_copy:
            before = text[copied:start].rstrip("\\") if value.startswith("\\") else text[copied:start]
            pieces += [before, replacement(value, text[start:end])]
            copied = end
        elif end - start < _SAMPLE_LENGTH:  # A copy may begin within it. To repeat a long match could take very long.
            end = start + 1
    return "".join([*pieces, text[copied:]])


def _replace_word(text: str, word: str, placeholder: str) -> str:
    """Replace an ordinary word, except where it is a part of a name, such as postgres-0, or of a longer word."""
    pieces = text.split(word)
    result = pieces[:1]
    for before, after in pairwise(pieces):
        is_part = _NAME_START.fullmatch(before[-2:]) or _NAME_REST.match(after)
        result += [word if is_part else placeholder, after]
    return "".join(result)


def _parts(value: str) -> tuple[str, ...]:
    """Return the parts of a value between its gaps. One that is little more than gaps stays whole."""
    parts = tuple(filter(None, (part.strip(" ") for part in _GAP.split(value))))
    return parts if sum(map(len, parts)) >= _MIN_SAMPLE_LENGTH else (value,)


def _match_parts(text: str, start: int, parts: Sequence[str]) -> tuple[int, bool]:
    """Return how far the parts of a value follow each other from a place where the first is, and whether all do."""
    end = start + len(parts[0])
    for part in parts[1:]:
        gap = _FOLD.match(text, end)
        if gap and not text.startswith(part, gap.end()):
            gap = _PPRINT_FOLD.match(text, end)
        if not gap or not text.startswith(part, gap.end()):
            return end, False
        end = gap.end() + len(part)
    return end, True


def with_hidden_strings(value: Json, hide: Callable[[str], str]) -> Json:
    """Apply a function to the strings in a value. Keys stay, since a password can be a word such as ``status``."""
    if isinstance(value, dict):
        return {name: with_hidden_strings(item, hide) for name, item in value.items()}
    if isinstance(value, list):
        return [with_hidden_strings(item, hide) for item in value]
    return hide(value) if isinstance(value, str) else value


class SecretValues:
    """The values that the Secrets of a server have had, and its static tokens. Use it on the server's event loop.

    Without ``has_digests``, all values have the same placeholder, so that a report is the same in each run.
    """

    def __init__(self, tokens: Iterable[str] = (), *, has_digests: bool = True) -> None:
        self._tokens = [token for token in tokens if len(token) >= MIN_LENGTH]
        self._key = os.urandom(32) if has_digests else b""
        self._names: set[str] = set()
        self._values: dict[str, bool] = {}
        """The values, and whether each has been added since `mark`."""
        self.has_recent_secret = False
        """Whether a Secret has been added since `mark`, even if only with short values."""
        self.forget_earlier()

    def mark(self) -> None:
        """Let `forget_earlier` forget the values that are known now, unless they are added again."""
        self._values = dict.fromkeys(self._values, False)
        self.has_recent_secret = False

    def forget_earlier(self) -> None:
        """Forget the values of Secrets that have not been added since `mark`."""
        self._values = {value: True for value, is_recent in self._values.items() if is_recent}
        self._size = sum(len(value) + _VALUE_BYTES for value in self._values)
        self._older: list[_Finder] = []
        self._newer = list(self._values)
        self._redactor: Redactor | None = None

    def redactor(self) -> Redactor:
        """Return a redactor for the values that are known now. It is the same one until more become known."""
        if self._redactor is None:
            newer = _Finder([*_CREDENTIAL_SAMPLES, *self._tokens, *self._newer])
            self._redactor = Redactor([*self._older, newer], self._key)
        return self._redactor

    def hide(self, text: str) -> str:
        """Return a text without the secrets that are known now."""
        return self.redactor().text(text)

    def add_name(self, name: str, *, is_host: bool = False) -> None:
        """Remember the name of an object. An ordinary word that names an object is public, even if a Secret has it.

        So is any name that ``is_host``. The Secret of a database often has its Service, as in ``host: orders-rw``.
        """
        if name in self._names or len(self._names) >= _MAX_NAMES or not (is_host or _WORD.fullmatch(name)):
            return
        self._names.add(name)
        if self._values.pop(name, None) is not None:
            self._older = [_Finder(self._values)]
            self._newer = []
            self._redactor = None

    def add_secret(self, secret: JsonObject) -> None:
        """Remember the values of a Secret, which need not be valid."""
        self.has_recent_secret = True
        for value in _spellings(secret):
            if value in self._names:
                continue
            if value in self._values:
                self._values[value] = True
            else:
                self._add(value)

    def _add(self, value: str) -> None:
        self._values[value] = True
        self._size += len(value) + _VALUE_BYTES
        self._newer.append(value)
        self._redactor = None
        needs_room = self._size > MAX_BYTES
        while needs_room and self._size > MAX_BYTES * 3 // 4:
            oldest = next(iter(self._values))
            del self._values[oldest]
            self._size -= len(oldest) + _VALUE_BYTES
        if needs_room or len(self._newer) > _MAX_NEWER:
            self._older = [_Finder(self._values)]
            self._newer = []


@lru_cache(maxsize=4)
def redactor_of(values: frozenset[str]) -> Redactor:
    """Return a redactor for the `Redactor.values` of other processes."""
    return SecretValues(values).redactor()


def _spellings(secret: JsonObject) -> Iterator[str]:
    """Yield each value of a Secret in the forms that Go, Python and kubectl write by default."""
    metadata = mapping_at(secret, "metadata")
    public = f"{metadata.get('namespace')}/{metadata.get('name')}"
    is_release = secret.get("type") == "helm.sh/release.v1"  # Those are many and large, and nothing prints them.
    size = 0
    for data in sorted(islice(_values(secret), _MAX_KEYS), key=len):
        size += len(data)
        stripped = data.strip()
        text = stripped.decode(errors="replace")
        # The user in postgres-credentials is often postgres, and the Secret of a token has the name of its namespace.
        if len(stripped) < MIN_LENGTH or text in public or text.lower() in _COMMON_WORDS:
            continue
        forms = {base64.b64encode(data).decode(), base64.b64encode(stripped).decode()}
        if text.encode() == stripped:
            forms |= {text, *_in_json(text)}
        if size <= _MAX_PRINTED_BYTES and not is_release:
            forms.update(_printed(stripped))
        # Of the forms that differ only in their gaps, the shortest finds all.
        yield from {_GAP.sub("\\\\", form): form for form in sorted(forms, key=len, reverse=True)}.values()


def _values(secret: JsonObject) -> Iterator[bytes]:
    """Yield the decoded values of a Secret. A number, or text that should be in base64, counts as it is written."""
    for path, value in paths.scalars({name: secret.get(name) for name in ("data", "stringData")}):
        if path[0] == "data" and isinstance(value, str):
            with suppress(ValueError):
                yield base64.b64decode(value.replace("\n", ""), validate=True)
                continue
        yield str(value).encode(errors="replace")


def _in_json(text: str) -> set[str]:
    """Return a text as in a JSON string, with and without Go's escapes for HTML, and with those of Python."""
    encoded = json.encode(text)[1:-1]
    return {encoded.decode(), json.escape_html(encoded).decode(), stdlib_json.dumps(text)[1:-1]}


def _in_yaml(text: str) -> set[str]:
    """Return a text as YAML has it without quotes, in single quotes and in double quotes, also folded."""
    escaped = stdlib_json.dumps(text, ensure_ascii=False)[1:-1]
    plain = {text, text.replace("'", "''")}
    double_quoted = {escaped, "".join(map(_ascii_in_yaml, escaped))}
    folded = {_FOLDABLE.sub("\\g<0>\n", form) for form in double_quoted}
    return plain | double_quoted | folded | {form.replace(" ", "\n") for form in plain}


def _ascii_in_yaml(character: str) -> str:
    r"""Return a character as PyYAML escapes it, such as ``\xFC``."""
    escape = character.encode("ascii", "backslashreplace").decode()
    return escape[:2] + escape[2:].upper()


def _printed(data: bytes) -> Iterator[str]:
    """Yield the forms that a value has in a message, a URL or YAML, and then in a JSON log of that."""
    yield " ".join(map(str, data))  # Go's %v
    yield ", ".join(map(hex, data))  # Go's %#v
    text = data.decode(errors="replace")
    quoted = {*_in_json(text), fmt.quote(text)[1:-1], repr(text)[1:-1], repr(data)[2:-1], text.replace("'", "\\'")}
    quoted |= _in_yaml(text)
    if b"\n" not in data:
        quoted |= {quote_plus(data), *(quote(data, safe=safe) for safe in _SAFE_IN_URLS)}
    for form in quoted:
        yield form
        yield from _in_json(form)
