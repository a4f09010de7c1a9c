"""Label selectors as query parameters: ``tier in (web, api),!canary,size>3`` (apimachinery's labels.Parse)."""

import re
from collections.abc import Callable, Mapping
from functools import cache
from typing import Final

from crdkit.apimachinery.gocompat import fmt, numeric
from crdkit.apimachinery.gocompat.lru import cache_short_strings
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.version import KubeVersion

_TOKEN: Final = re.compile(r"[=!]=|[=!(),><]|[^=!(),>< \t\r\n\0]+")
_FINAL_NUL: Final = re.compile(r"(?<![^ \t\r\n\0])\0")
"""A NUL character ends the selector, unless it directly follows a token, in which case it ends only that."""
_RESERVED: Final = frozenset((")", ",", "!", "==", "=", ">", "in", "<", "!=", "notin", "("))
_OPERATORS: Final = ("in", "notin", "=", "==", "!=", "gt", "lt")
_BINARY: Final = frozenset(("in", "notin", "=", "==", "!=", ">", "<"))
_END: Final = "\0end"
_NAME: Final = "\0name"


class SelectorError(ValueError):
    """A label or field selector is malformed. The message is returned to the client."""


@record
class Requirement:
    """A requirement on one label. ``operator`` is ``exists``, ``!`` or one of ``in notin = == != > <``."""

    key: str
    operator: str
    values: frozenset[str] = frozenset()

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Return whether the labels satisfy the requirement."""
        value = labels.get(self.key)
        match self.operator:
            case "in" | "=" | "==":
                return value is not None and value in self.values
            case "notin" | "!=":
                return value is None or value not in self.values
            case "exists":
                return value is not None
            case "!":
                return value is None
        number = _integer(value) if value is not None else None
        if number is None:
            return False
        (bound,) = self.values
        return number > int(bound) if self.operator == ">" else number < int(bound)


@record
class LabelSelector:
    """A parsed label selector. Labels must satisfy all of its requirements, so an empty one matches everything."""

    requirements: tuple[Requirement, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.requirements)

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Return whether the labels satisfy every requirement."""
        return all(requirement.matches(labels) for requirement in self.requirements)


def _integer(string: str) -> int | None:
    try:
        return numeric.atoi(string)
    except ValueError:
        return None


def parse(string: str, kube: KubeVersion) -> LabelSelector:
    """Parse a label selector. Raises `SelectorError`."""
    return _parser_for(kube)(string)


@cache
def _parser_for(kube: KubeVersion) -> Callable[[str], LabelSelector]:
    """Return a function that parses label selectors and caches the results, since clients repeat the same few."""
    return cache_short_strings(lambda string: _Parser(_scan(string), kube).selector())


def _scan(string: str) -> list[tuple[str, str]]:
    """Split a label selector into ``(kind, text)`` tokens.

    ``a=b`` gives ``[(_NAME, "a"), ("=", "="), (_NAME, "b"), (_END, "")]``.
    """
    literals = _TOKEN.findall(_FINAL_NUL.split(string, maxsplit=1)[0])
    return [*((literal if literal in _RESERVED else _NAME, literal) for literal in literals), (_END, "")]


class _Parser:
    def __init__(self, tokens: list[tuple[str, str]], kube: KubeVersion) -> None:
        self._tokens = tokens
        self._position = 0
        self._kube = kube

    def _peek(self, *, as_value: bool = True) -> tuple[str, str]:
        kind, literal = self._tokens[min(self._position, len(self._tokens) - 1)]
        return (_NAME if as_value and kind in ("in", "notin") else kind), literal

    def _take(self, *, as_value: bool = True) -> tuple[str, str]:
        token = self._peek(as_value=as_value)
        self._position += 1
        return token

    def selector(self) -> LabelSelector:
        requirements: list[Requirement] = []
        while True:
            kind, literal = self._peek()
            if kind == _END:
                break
            if kind not in (_NAME, "!"):
                raise SelectorError(f"found '{literal}', expected: !, identifier, or 'end of string'")
            try:
                requirements.append(self._requirement())
            except SelectorError as error:
                raise SelectorError(f"unable to parse requirement: {error}") from error
            kind, literal = self._take()
            if kind == _END:
                break
            if kind != ",":
                raise SelectorError(f"found '{literal}', expected: ',' or 'end of string'")
            if (after := self._peek())[0] not in (_NAME, "!"):
                raise SelectorError(f"found '{after[1]}', expected: identifier after ','")
        return LabelSelector(tuple(sorted(requirements, key=lambda requirement: requirement.key)))

    def _requirement(self) -> Requirement:
        kind, key = self._take()
        absent = kind == "!"
        if absent:
            kind, key = self._take()
        if kind != _NAME:
            raise SelectorError(f"found '{key}', expected: identifier")
        if problems := names.label_key(key, self._kube):
            raise SelectorError(f"<nil>: Invalid value: {fmt.quote(key)}: {'; '.join(problems)}")
        if absent:
            return Requirement(key, "!")
        if self._peek()[0] in (_END, ","):
            return Requirement(key, "exists")
        operator, literal = self._take(as_value=False)
        if operator not in _BINARY:
            raise SelectorError(f"found '{literal}', expected: {', '.join(_OPERATORS)}")
        values = self._values() if operator in ("in", "notin") else {self._exact_value()}
        self._check(key, operator, sorted(values))
        return Requirement(key, operator, frozenset(values))

    def _check(self, key: str, operator: str, values: list[str]) -> None:
        if operator in (">", "<") and _integer(values[0]) is None:
            detail = "for 'Gt', 'Lt' operators, the value must be an integer"
            raise SelectorError(f"values[0]: Invalid value: {fmt.quote(values[0])}: {detail}")
        for position, value in enumerate(values):
            if problems := names.label_value(value, self._kube):
                raise SelectorError(
                    f"values[{position}][{key}]: Invalid value: {fmt.quote(value)}: {'; '.join(problems)}"
                )

    def _exact_value(self) -> str:
        if self._peek()[0] in (_END, ","):
            return ""
        kind, literal = self._take()
        if kind != _NAME:
            raise SelectorError(f"found '{literal}', expected: identifier")
        return literal

    def _values(self) -> set[str]:
        kind, literal = self._take()
        if kind != "(":
            raise SelectorError(f"found '{literal}' expected: '('")
        kind, literal = self._peek()
        if kind == ")":
            self._take()
            return {""}
        if kind not in (_NAME, ","):
            raise SelectorError(f"found '{literal}', expected: ',', ')' or identifier")
        values = self._identifiers()
        if self._take()[0] != ")":
            raise SelectorError(f"found '{literal}', expected: ')'")
        return values

    def _identifiers(self) -> set[str]:
        values: set[str] = set()
        while True:
            kind, literal = self._take()
            after, after_literal = self._peek()
            if kind == _NAME:
                values.add(literal)
                if after == ")":
                    return values
                if after != ",":
                    raise SelectorError(f"found '{after_literal}', expected: ',' or ')'")
            elif kind == ",":
                if not values or after in (")", ","):
                    values.add("")
                if after == ")":
                    return values
            else:
                raise SelectorError(f"found '{literal}', expected: ',', or identifier")
