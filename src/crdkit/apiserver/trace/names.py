"""The names that stay readable although a Secret has them too: those of objects, kinds, fields and keys."""

import re
from collections.abc import Iterable
from typing import Final

COMMON_WORDS: Final = frozenset(b"secret secrets password username database default example localhost system".split())
"""What the Secrets of tests often hold. Hiding these words in every name and message would protect nothing."""
WORD: Final = re.compile(rb"[A-Za-z][a-z]{5,11}")
"""Matches a value that may be an ordinary word, such as a user's name."""
NAME: Final = "name"
PUBLIC: Final = "public"
_MAX_NAMES: Final = 50_000
_MAX_LENGTH: Final = 253

_LABEL: Final = re.compile(rb"[\w-]++")
"""Matches a name, or what stands between its dots and slashes."""
_LABEL_BYTES: Final = bytes(byte for byte in range(128) if _LABEL.match(bytes([byte])))
_HOST_END: Final = re.compile(rb"(?:\.svc(?:\.cluster\.local)?|:[0-9]{2,5}+)\b")
"""Matches what follows the name of a Service in an address."""
_SEPARATORS: Final = b"./:=,{}[]\"' "
_CODE: Final = re.compile(rb"(?<![A-Za-z0-9])(?!v\d(?:alpha|beta))(?=[A-Za-z]*+[0-9])[A-Za-z0-9]{6}")
"""Matches a word with digits. If an operator has made a name of a password, this much of it is still hidden."""
_TYPE: Final = re.compile(rb'"(?:kind|apiVersion|resource|subresource|group)":"([\w./-]++)"')
_KEY: Final = re.compile(rb'"([A-Za-z][\w./-]{0,80}+)":')


class Names:
    """Some names. They only grow, so their number shows whether any has been added."""

    def __init__(self) -> None:
        self.by_sort: dict[str, set[bytes]] = {NAME: set(), PUBLIC: set()}
        """Each label of a name, and the names that stay readable even if they are the whole value of a Secret."""

    def __len__(self) -> int:
        """Return the number of names."""
        return sum(map(len, self.by_sort.values()))

    def add(self, sort: str, names: Iterable[bytes]) -> None:
        """Remember some names as they are, unless there are too many."""
        if len(self.by_sort[sort]) < _MAX_NAMES:
            self.by_sort[sort].update(names)

    def add_labels(self, name: bytes) -> None:
        """Remember the labels of a name or a path, apart from a single word with digits, which may be a password."""
        self.add(NAME, [label for label in _LABEL.findall(name) if not (label.isalnum() and _CODE.search(label))])

    def add_terms(self, json: bytes) -> None:
        """Remember the keys and the types in some compact JSON."""
        labels = set(_LABEL.findall(b" ".join({*_KEY.findall(json), *_TYPE.findall(json)}))) - self.by_sort[NAME]
        self.add(NAME, [label for label in labels if not _CODE.search(label)])

    def is_public(self, value: bytes) -> bool:
        """Return whether the whole value of a Secret only repeats a name."""
        return value in self.by_sort[PUBLIC]

    def cover(self, data: bytes, start: int, end: int) -> bool:
        """Return whether a span of a text has nothing but names, parts of names, separators and ports."""
        piece = data[start:end].strip(_SEPARATORS)
        if not piece or piece.translate(None, _LABEL_BYTES + _SEPARATORS):
            return False
        start = data.index(piece, start)
        before, after = data[max(start - _MAX_LENGTH, 0) : start], data[start + len(piece) : end + _MAX_LENGTH]
        whole = (
            before[len(before.rstrip(_LABEL_BYTES)) :] + piece + after[: len(after) - len(after.lstrip(_LABEL_BYTES))]
        )
        names = self.by_sort[NAME]
        labels = _LABEL.findall(_HOST_END.sub(b"", whole))
        if not labels or not all(label in names or label.lower() in COMMON_WORDS for label in labels):
            return False
        return all(label.strip(b"-") in names for label in _LABEL.findall(piece) if _CODE.search(label))


def may_be_in_name(piece: bytes) -> bool:
    """Return whether a piece of a value may stay readable in a field that is known to have a name."""
    return not piece.translate(None, _LABEL_BYTES + b"./:") and not _CODE.search(piece)
