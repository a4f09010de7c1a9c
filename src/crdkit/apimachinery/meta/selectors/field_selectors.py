"""Field selectors as query parameters: ``metadata.name=a,spec.tier!=gold`` (apimachinery's fields.ParseSelector)."""

import re
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.selectors.label_selectors import Requirement, SelectorError

_operator: Final = re.compile("!=|==?").search
_special: Final = re.compile(r"[\\,=]").search


@record
class Term:
    """A requirement that a field equals, or does not equal, a string."""

    field: str
    value: str
    equal: bool

    @property
    def requirement(self) -> Requirement:
        """The same requirement on a mapping that has the value of each field, as labels are matched."""
        return Requirement(self.field, "=" if self.equal else "!=", frozenset((self.value,)))


@record
class FieldSelector:
    """A parsed field selector. An object must satisfy all of its terms, so an empty selector matches everything."""

    terms: tuple[Term, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.terms)

    def exact(self, field: str) -> str | None:
        """Return the value that the selector requires a field to equal, if there is one."""
        return next((term.value for term in self.terms if term.field == field and term.equal), None)


def parse(selector: str) -> FieldSelector:
    """Parse a selector, without checking that its fields are selectable. Raises `SelectorError`."""
    terms: list[Term] = []
    for part in sorted(_split(selector)):  # The order decides which of two names is authorized.
        if not part:
            continue
        field, operator, value = _split_term(part)
        if not operator:
            raise SelectorError(f"invalid selector: '{selector}'; can't understand '{part}'")
        if field or value:
            terms.append(Term(field, _unescape(value), equal=operator != "!="))
    return FieldSelector(tuple(terms))


def _split(selector: str) -> list[str]:
    """Split a selector at unescaped commas."""
    if "\\" not in selector:
        return selector.split(",")
    parts, start, escaped = [], 0, False
    for position, char in enumerate(selector):
        if escaped:
            escaped = False
        elif char == "\\":
            escaped = True
        elif char == ",":
            parts.append(selector[start:position])
            start = position + 1
    parts.append(selector[start:])
    return parts


def _split_term(part: str) -> tuple[str, str, str]:
    match = _operator(part)
    return (part[: match.start()], match.group(), part[match.end() :]) if match else ("", "", "")


def _unescape(value: str) -> str:
    if not _special(value):
        return value
    out: list[str] = []
    escaped = False
    for char in value:
        if escaped:
            if char not in "\\,=":
                raise SelectorError(f"invalid field selector: invalid escape sequence: \\{char}")
            out.append(char)
            escaped = False
        elif char == "\\":
            escaped = True
        elif char in ",=":
            raise SelectorError(f"invalid field selector: unescaped character in value: {ord(char)}")
        else:
            out.append(char)
    if escaped:
        raise SelectorError("invalid field selector: invalid escape sequence: \\")
    return "".join(out)
