"""Shortens texts and lists for crdkit's own messages. Kubernetes' messages are shortened where they are built."""

from collections.abc import Iterable, Sequence
from typing import Final

_SHOWN: Final = 3


def shortened(text: str, length: int) -> str:
    """Return about ``length`` characters of a text, from both ends. An error may quote a whole object first."""
    return text if len(text) <= length else f"{text[: length // 2]} ... {text[-length // 2 :]}"


def cut(text: str, length: int = 400) -> str:
    """Return at most ``length`` characters of a text, up to a space or a quote. So no word is cut in half."""
    if len(text) <= length:
        return text
    return text[: max(0, *(text.rfind(separator, 0, length) for separator in ' "'))]


def abbreviate(items: Sequence[str], limit: int = _SHOWN) -> str:
    """Join the first ``limit`` items and count the rest: ``a, b, c and 2 more``."""
    return with_total(items[:limit], len(items))


def with_total(shown: Sequence[str], total: int) -> str:
    """Join the first items of a list that has ``total`` of them, and count the rest."""
    text = ", ".join(shown)
    return f"{text} and {total - len(shown)} more" if total > len(shown) else text


def listed(names: Iterable[str]) -> str:
    """Return `abbreviate` of the distinct ones among some names."""
    return abbreviate(list(dict.fromkeys(names)))


def as_phrase(items: Iterable[str], conjunction: str) -> str:
    """Join items, without duplicates, as in ``a, b or c``. A longer list ends as in ``a, b or 3 more``."""
    shown = list(dict.fromkeys(items))
    if len(shown) > _SHOWN:
        shown[_SHOWN - 1 :] = [f"{len(shown) - _SHOWN + 1} more"]
    return f" {conjunction} ".join(filter(None, (", ".join(shown[:-1]), *shown[-1:])))
