"""Finds the Helm value that has caused an error in a rendered object, so that the finding can point to its line.

Helm does not say which value went into which field. So values are matched by their text and by the words in their keys.
"""

import re
from collections.abc import Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import FieldPath, scalars
from crdkit.apimachinery.meta.types import Json
from crdkit.checkers.manifests.parse.documents import Document

_WORD: Final = re.compile(r"[A-Za-z][a-z]*+")
_MIN_DISTINCT_LENGTH: Final = 3
"""The length from which a value is evidence in itself. Shorter values, such as 0, are often equal by chance."""


class _Rank(NamedTuple):
    """A sort key for how likely a value is the cause of an error. Later fields only break ties."""

    is_equal: bool
    is_named_like_field: bool
    shared_words: int
    has_lines: bool
    """Whether the value's own line is known."""
    precedence: int


def find(
    values: Sequence[Document], field: FieldPath, invalid_value: Json, *, is_exact: bool = False
) -> tuple[str, int] | None:
    """Return the file and line of the Helm value or key that has given a field its invalid value, or None.

    ``values`` is in increasing precedence. If ``invalid_value`` is None, look for a value with the field's name. Unless
    ``is_exact``, the value may be a substring of the invalid one. Among several, the highest `_Rank` wins.
    """
    wanted = None if invalid_value is None else _text(invalid_value)
    field_words = _words(field)
    candidates = []
    for precedence, document in enumerate(values):
        for path, value in scalars(document.value):
            text = _text(value)
            is_key = wanted is not None and wanted in path
            place = path[: list(path).index(wanted or "") + 1] if is_key else path
            own_words = _words(place)
            is_named = not set(field_words[-1:]).isdisjoint(own_words[-2:])
            shared_words = len(set(own_words) & set(field_words))
            is_distinct = len(text) >= _MIN_DISTINCT_LENGTH and not isinstance(value, bool)
            if wanted is None:
                fits = len(field) > 1 and path[-1] == field[-1]
            elif wanted == text:
                fits = is_key or is_named or is_distinct
            else:
                fits = is_key or (not is_exact and is_distinct and text in wanted and shared_words > 0)
            if fits:
                rank = _Rank(is_key or wanted == text, is_named, shared_words, bool(document.source.data), precedence)
                candidates.append((rank, document, place))
    if not candidates:
        return None
    _, document, place = max(candidates, key=lambda candidate: candidate[0])
    return document.file, document.line(place)


def _text(value: Json) -> str:
    return value if isinstance(value, str) else json.encode(value).decode()


def _words(path: FieldPath) -> list[str]:
    """Return a path's words in lower case and without a final "s": ``podLabels`` gives "pod" and "label"."""
    return [word.lower().removesuffix("s") for word in _WORD.findall(str(path))]
