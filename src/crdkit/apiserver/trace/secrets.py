"""Remembers the values of Secrets and tokens, and hides them wherever they appear."""

from __future__ import annotations

import base64
import hashlib
import os
import re
from collections.abc import Callable, Iterable, Iterator
from functools import cached_property
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at

MIN_LENGTH: Final = 6
"""A shorter value, such as ``5432`` or ``true``, is hidden only in its Secret. Elsewhere it would match by chance."""
MAX_BYTES: Final = 16 * 1024 * 1024
"""The limit on the remembered values. Beyond it, the oldest are forgotten."""
_VALUE_BYTES: Final = 1000
"""The cost of a value apart from its text, which also limits the size of the pattern that finds the values."""
_COMMON_WORDS: Final = ("secret", "secrets", "password", "username", "database", "default", "example", "localhost")
"""What the Secrets of tests often hold. Hiding these words in every name and message would protect nothing."""
_SAMPLE_LENGTH: Final = 16
_PLAIN_RUN: Final = re.compile(r"[ !#-%'-;=?-\[\]-~]+")
"""Characters that JSON never escapes."""
_KEY_TYPES: Final = ("", "RSA ", "EC ", "DSA ", "OPENSSH ", "ENCRYPTED ")
_ENCODED_KEYS: Final = [base64.b64encode(f"-----BEGIN {name}PRIVATE KEY".encode()).decode()[:28] for name in _KEY_TYPES]
_CREDENTIAL: Final = re.compile(
    "|".join(
        [
            r"eyJ[\w-]{10,}+(?:\.[\w-]*+){0,2}",
            r"-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----(?:[^-]++|-(?!----))*+(?:-----END [A-Z ]{1,40}-----)?",
            *(rf"{prefix}[\w+/=]*+" for prefix in _ENCODED_KEYS),
        ]
    )
)
"""Matches a JSON Web Token, and a PEM private key, also in base64."""
_CREDENTIAL_SAMPLES: Final = ("eyJ", "PRIVATE KEY-----", *_ENCODED_KEYS)


class Redactor:
    """Hides some secret values, and whatever has the form of a token or a private key. Any thread may use it.

    Each is replaced by a placeholder such as ``(hidden 3fa2b1c0)``, which is the same for equal values. It is a hash
    with a random ``key`` that is never written down, so it does not help to guess the value.
    """

    def __init__(self, values: Iterable[str], key: bytes) -> None:
        self._values = list(values)
        self._key = key

    def placeholder(self, value: str) -> str:
        """Return the text that stands for a value."""
        digest = hashlib.blake2b(value.encode(errors="replace"), key=self._key, digest_size=4)
        return f"(hidden {digest.hexdigest()})"

    def may_hide(self, data: bytes) -> bool:
        """Return whether some JSON or text may have anything to hide. This is much quicker than hiding it."""
        return self._search(data) is not None

    def for_data(self, data: bytes) -> Callable[[str], str]:
        """Return a function that hides the secrets in the strings of the JSON ``data``."""
        values = [value for value, sample in self._samples if sample in data]

        def hide(text: str) -> str:
            for value in values:
                if value in text:
                    text = text.replace(value, self.placeholder(value))
            return _CREDENTIAL.sub(lambda match: self.placeholder(match[0]), text)

        return hide

    def text(self, text: str) -> str:
        """Return a text without its secrets."""
        data = text.encode(errors="replace")
        return self.for_data(data)(text) if self.may_hide(data) else text

    def secret(self, obj: JsonObject) -> JsonObject:
        """Hide the values of a Secret in place, and return it. kubectl and other tools copy them into annotations."""
        for values in (mapping_at(obj, "data"), mapping_at(obj, "metadata", "annotations")):
            for name, value in values.items():
                values[name] = self.placeholder(value or "")
        return obj

    @cached_property
    def _samples(self) -> list[tuple[str, bytes]]:
        """Each value with a part that is the same in JSON. The longest come first, since they may contain others."""
        return [(value, _sample(value)) for value in sorted(self._values, key=len, reverse=True)]

    @cached_property
    def _search(self) -> Callable[[bytes], object]:
        import re2  # noqa: PLC0415 (start-up time)

        options = re2.Options()
        options.max_mem = 128 * 1024 * 1024
        options.never_capture = True
        samples = {*(sample for _, sample in self._samples), *map(str.encode, _CREDENTIAL_SAMPLES)}
        search: Callable[[bytes], object] = re2.compile(b"|".join(map(re2.escape, sorted(samples))), options).search
        return search


def _sample(value: str) -> bytes:
    """Return up to `_SAMPLE_LENGTH` plain characters from the middle of a value. All PEM files begin and end alike."""
    run = max(_PLAIN_RUN.findall(value[:4096]), key=len, default="")
    start = max(len(run) - _SAMPLE_LENGTH, 0) // 2
    return run[start : start + _SAMPLE_LENGTH].encode()


class SecretValues:
    """The values that the Secrets of a server have had, and its static tokens. Use it on the server's event loop."""

    def __init__(self, tokens: Iterable[str] = ()) -> None:
        self._tokens = [token for token in tokens if len(token) >= MIN_LENGTH]
        self._key = os.urandom(32)
        self.clear()

    def clear(self) -> None:
        """Forget the values of Secrets."""
        self._values: dict[str, None] = {}
        self._size = 0
        self._redactor: Redactor | None = None

    def redactor(self) -> Redactor:
        """Return a redactor for the values that are known now. It is the same one until more become known."""
        if self._redactor is None:
            self._redactor = Redactor([*self._tokens, *self._values], self._key)
        return self._redactor

    def _add(self, value: str) -> None:
        if value in self._values:
            return
        self._values[value] = None
        self._size += len(value) + _VALUE_BYTES
        self._redactor = None
        while self._size > MAX_BYTES:
            oldest = next(iter(self._values))
            del self._values[oldest]
            self._size -= len(oldest) + _VALUE_BYTES

    def add_secret(self, stored: bytes) -> None:
        """Remember the values of a Secret, given its JSON."""
        for value in _spellings(json.decode(stored)):
            self._add(value)


def _spellings(secret: JsonObject) -> Iterator[str]:
    """Yield each value of a Secret as text, in base64, and as a message or an annotation would quote it."""
    public = f"{secret['metadata'].get('namespace')}/{secret['metadata']['name']}"
    for encoded in filter(None, mapping_at(secret, "data").values()):
        text = base64.b64decode(encoded).decode(errors="replace").strip()
        # The user in postgres-credentials is often postgres, and the Secret of a token has the name of its namespace.
        if len(text) >= MIN_LENGTH and text not in public and text.lower() not in _COMMON_WORDS:
            yield from (text, encoded, json.encode(text).decode()[1:-1])
