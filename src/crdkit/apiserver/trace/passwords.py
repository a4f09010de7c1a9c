"""Finds the passwords in a longer text, such as a URL, a JSON document or a configuration file.

A part of the text is a password if its place says so, or if it looks generated.
"""

import base64
import html
import re
from collections.abc import Iterator
from contextlib import suppress
from itertools import islice
from typing import Final
from urllib.parse import unquote

from crdkit.apimachinery.gocompat import json

_MIN_GENERATED: Final = 8
"""The number of letters and digits below which a random text cannot be told from an abbreviation."""
_MIN_IRREGULARITY: Final = 0.25
"""The share of a generated text's characters that are symbols or begin a new word. About half of random ones do."""
_SAMPLE_LENGTH: Final = 200
_MAX_KEYS: Final = 1000
_MAX_DEPTH: Final = 2
"""How many levels of quoting are undone, as for a JSON document in a string of another."""

_KEY: Final = r"(?i:pass(?:word|wd|phrase)?|pwd|secret|token|(?:api|access|private|secret)[-_.]?key)"
_PASSWORD_KEY: Final = re.compile(rf"{_KEY}\Z")
_QUOTED: Final = r"""(?<!\\)"(?>[^"\\\n]|\\.){0,5000}+"|'(?>[^'\n]|''){0,5000}+'"""
_AFTER_KEY: Final = re.compile(rf"""{_KEY}["']?[ \t]*+[=:>][ \t]*+(?:[|>][-+]?\r?\n[ \t]*+)?(?=([^\r\n]{{1,1000}}))""")
_DIRECTIVE: Final = re.compile(rf"^[ \t]{{0,20}}+[\w.-]{{0,40}}{_KEY}[ \t]++([^\s=:]\S*+)[ \t\r]*+$", re.MULTILINE)
"""Matches a line of a key and a password without punctuation between them, as in ``requirepass WORD``."""
_UNQUOTED_END: Final = re.compile(r"[\s;&,]|</")
_AFTER_STRING: Final = re.compile(r"\s*+(?:$|[,;}\]#]\s*+(?:$|[\"'},\]]|\w++[=:]))|\s++\w")
"""Matches what follows a quoted value. Otherwise the quotes are a part of the password."""
_IN_URL: Final = re.compile(r"""(?:://[\w.%@+-]{0,100}+|(?<![^\s"'=])[\w.%-]{0,100}+):(?!//)(?=(\S{1,1000})@)""")
"""Matches the password in ``postgres://app:PASSWORD@db``, and in ``app:PASSWORD@tcp(db)``."""
_NEAR_KEY: Final = re.compile(r"""(?i:pass(?:word|wd)?)\w{0,20}+["']?[ \t=:]++["']?(?=([^\s"'/.-]{1,200}+)(?![/.-]))""")
"""Matches a word that may be a password, as in ``password WORD`` and ``DB_PASSWORD_PROD=WORD``, or be prose."""
_BASE64: Final = re.compile(r"[A-Za-z0-9+/]{12,}+=*+")
_CREDENTIALS: Final = re.compile(r"[^\s:\"]*+:(?!//)\S")
"""Matches the beginning of ``user:password``, as Basic authentication and Docker encode it."""
_STRING: Final = re.compile(_QUOTED)
_LINE_VALUE: Final = re.compile(r"^(?:[\w .\t-]{0,100}+[=:][ \t]*+)?(\S++)[ \t\r]*+$", re.MULTILINE)
_WORD: Final = re.compile(r"""[A-Za-z0-9+/]{60,}+=*+|[^\s"'=:,;&@/?<>(){}\[\]\\]{8,}+""")
_CERTIFICATE: Final = re.compile(r"-----BEGIN CERTIFICATE-----[\w\s+/=]*+")

_SCALAR: Final = re.compile(r"(?i:true|false|yes|no)|\d{1,3}|v?\d{1,3}(?:\.\d{1,3}){2}|\d{4}-\d\d-\d\dT[\d:.+Z-]{8,24}")
"""Matches a switch, a small number, a version or a time."""
_TWO_WORDS: Final = re.compile(r"[A-Za-z][a-z]{1,11}(?:(?:[- ][a-z]|[A-Z])[a-z]{1,11})?")
_SETTING_NAME: Final = re.compile(r"(?<![a-z])(?:type|kind|format|encoding|mode|policy|hook|name|namespaces?)$|-by$")
"""Matches the last word of a name under which words are no password, unless it has a `_SUSPECT_WORD` too."""
_SUSPECT_WORD: Final = re.compile(r"(?i:pass|pw|secret|token|key|auth|cred|pin|salt|hash|sum|prev|old|last|backup)")

_API_VERSION: Final = re.compile(r"v\d(?:alpha|beta)\d")
_RUN: Final = re.compile(r"[A-Za-z0-9]++")
_SYLLABLE: Final = re.compile(r"[A-Z]?[a-z]++|[A-Z]+(?![a-z])|[0-9]++")
_SYMBOL: Final = re.compile(r"[^A-Za-z0-9_./:-]", re.ASCII)
_UNPRONOUNCEABLE: Final = re.compile(r"[^aeiouy\W_A-Z0-9]{6}|[^AEIOUY\W_a-z0-9]{7}|[0-9][A-Za-z]++[0-9]", re.ASCII)


def is_password_key(key: str) -> bool:
    """Return whether the name of a setting says that its value is a password, as ``DB_PASSWORD`` does."""
    return _PASSWORD_KEY.search(key[-20:]) is not None


def is_setting(name: str, text: str) -> bool:
    """Return whether an annotation is evidently no password: a scalar, or one or two words under a setting's name."""
    if _SCALAR.fullmatch(text):
        return True
    is_suspect = _SUSPECT_WORD.search(name.rpartition("/")[2]) or looks_generated(text)
    return bool(_SETTING_NAME.search(name) and _TWO_WORDS.fullmatch(text)) and not is_suspect


def looks_generated(text: str) -> bool:
    """Return whether a text is made of random characters, and not of words, numbers and the punctuation of names."""
    sample = _API_VERSION.sub("version", text[:_SAMPLE_LENGTH])
    runs = _RUN.findall(sample)
    if sum(map(len, runs)) < _MIN_GENERATED:
        return False
    irregular = len(_SYLLABLE.findall(sample)) - len(runs) + len(_SYMBOL.findall(sample))
    if irregular >= _MIN_IRREGULARITY * len(sample):
        return True
    return any(len(run) >= _MIN_GENERATED and _UNPRONOUNCEABLE.search(run) for run in runs)


def passwords_in(text: str) -> list[str]:
    """Return the parts of a text that may be passwords, beginning with those whose place says so."""
    texts = list(_with_strings(_CERTIFICATE.sub("", text), _MAX_DEPTH))
    decoded = list(_decoded_words(texts[0]))
    texts += (part for inner in decoded for part in _with_strings(inner, _MAX_DEPTH))
    placed = [password for part in texts for password in _by_place(part)]
    placed += (inner.partition(":")[2] for inner in decoded if _CREDENTIALS.match(inner))
    words = (word for part in texts for pattern in (_LINE_VALUE, _WORD) for word in pattern.findall(part))
    return list(dict.fromkeys([*placed, *filter(looks_generated, dict.fromkeys(map(_unquoted, words)))]))


def _with_strings(text: str, depth: int) -> Iterator[str]:
    """Yield a text, and the content of each quoted string in it."""
    yield text
    for string in dict.fromkeys(_STRING.findall(text)) if depth else ():
        yield from _with_strings(_unquoted(string), depth - 1)


def _decoded_words(text: str) -> Iterator[str]:
    """Yield the content of each word that is some other text in base64."""
    for word in islice(dict.fromkeys(_BASE64.findall(text)), _MAX_KEYS):
        with suppress(ValueError):  # Most words are not base64, or have no UTF-8 in them.
            if "".join((content := base64.b64decode(word).decode()).split()).isprintable():
                yield content


def _by_place(text: str) -> Iterator[str]:
    for match in islice(_IN_URL.finditer(text), _MAX_KEYS) if "@" in text else ():
        # The password can have an @, and so can the rest of the text.
        for password in (match[1], match[1].partition("@")[0]):
            yield from (password, unquote(password))
    yield from (_unquoted(match[1]) for match in islice(_DIRECTIVE.finditer(text), _MAX_KEYS))
    for match in islice(_NEAR_KEY.finditer(text), _MAX_KEYS):
        if any(map(str.isdigit, match[1])) and any(map(str.isalpha, match[1])):
            yield match[1]
    for rest in (match[1] for match in islice(_AFTER_KEY.finditer(text), _MAX_KEYS)):
        if quoted := _STRING.match(rest):
            yield _unquoted(quoted[0])
            if _AFTER_STRING.match(rest, quoted.end()):
                continue
        # The format is unknown, so the value can end with the line, with an XML element or at a separator.
        first = _UNQUOTED_END.split(rest, maxsplit=1)[0]
        yield from (rest.strip(), html.unescape(rest.partition("</")[0]).strip(), first, unquote(first))


def _unquoted(text: str) -> str:
    """Return the content of a string in double or single quotes, and any other text as it is."""
    if not _STRING.fullmatch(text):
        return text
    if text.startswith('"') and "\\" in text:
        try:
            return str(json.decode(text.encode(errors="replace")))
        except ValueError:  # It has an escape that only YAML or a shell knows.
            return text[1:-1]
    return text[1:-1]
