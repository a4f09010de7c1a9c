"""Finds the Helm value that has caused an error in a rendered object."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json
from crdkit.checkers.manifests.documents import Document

_QUOTED: Final = re.compile(r'(?:value|found): "?([^"]*?)"?(?::|$)|unknown field "(?>[^".]*+\.)*+([^"]*+)"')
_WORD: Final = re.compile(r"[A-Za-z][a-z]*+")
_MIN_DISTINCT_LENGTH: Final = 3
"""Shorter values, such as 0, are equal by chance."""


def scalars(value: Json, path: tuple[str | int, ...] = ()) -> Iterator[tuple[tuple[str | int, ...], Json]]:
    """Yield each string, number and Boolean in a value, with its path."""
    if isinstance(value, dict | list):
        for key, item in value.items() if isinstance(value, dict) else enumerate(value):
            yield from scalars(item, (*path, key))
    elif value is not None:
        yield path, value


def field_path(path: Sequence[str | int]) -> str:
    """Return a path in the form ``ports[0].name``."""
    return "".join(f"[{part}]" if isinstance(part, int) else f".{part}" for part in path).lstrip(".")


def find(values: Sequence[Document], field: str, message: str) -> tuple[str, int] | None:
    """Return the file and line of the value or key that an error quotes, or else of one that is named like its field.

    Among several, it takes the one whose path is most like the field's, and then the last.
    """
    quoted = (match[1] or match[2] or "") if (match := _QUOTED.search(message)) else None
    words, key = _words(field), field.partition(".")[2].rpartition(".")[2]
    ranked = []
    for order, document in enumerate(values):
        for path, value in scalars(document.value):
            text = value if isinstance(value, str) else json.encode(value).decode()
            is_key = quoted is not None and quoted in path
            cut = path[: path.index(quoted or "") + 1] if is_key else path
            own = _words(field_path(cut))
            is_named, shared = not {*words[-1:]}.isdisjoint(own[-2:]), len({*own} & {*words})
            is_distinct = len(text) >= _MIN_DISTINCT_LENGTH and not isinstance(value, bool)
            if quoted is None:
                fits = path[-1] == key and not (text and message.startswith("Required"))
            else:
                fits = is_key or (
                    is_named or is_distinct if quoted == text else is_distinct and text in quoted and shared > 0
                )
            ranked += [((is_key or quoted == text, is_named, shared, order), document, cut)] if fits else []
    best = max(ranked, key=lambda each: each[0], default=None)
    return best and (best[1].file, best[1].line(field_path(best[2])))


def _words(path: str) -> list[str]:
    return [word.lower().removesuffix("s") for word in _WORD.findall(path)]


def at(values: Sequence[Document], keys: Sequence[str]) -> tuple[str, int] | None:
    """Return the file and line of the last value at a path of keys and indexes."""
    for document in reversed(values):
        for path, _ in scalars(document.value):
            if list(map(str, path[: len(keys)])) == keys:
                return document.file, document.line(field_path(path[: len(keys)]))
    return None
