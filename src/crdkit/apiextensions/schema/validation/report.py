"""Collects the violations found by schema validation.

Their messages are built lazily, because many, such as those in an anyOf branch, are never reported.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Final, NamedTuple

from crdkit.apiextensions.schema.error_limits import ErrorBudget
from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import Check, FieldError
from crdkit.apimachinery.meta.offload import BudgetExceeded
from crdkit.apimachinery.meta.paths import ROOT, FieldPath, LinkedPath, from_links
from crdkit.apimachinery.meta.types import Json

type BuildError = Callable[[FieldPath, FieldPath], FieldError]
"""Builds an error from its field path and the path within the validated value, by which messages name it."""

_MAX_INLINE_VISITS: Final = 10_000
"""The number of values that may be visited on the event loop, which takes some tens of milliseconds."""


class ReportFull(Exception):
    """Raised to stop schema validation once it has found as many errors as a response may contain."""


class _Violation(NamedTuple):
    location: LinkedPath
    build: BuildError
    at_root: bool


class SchemaReport:
    """Collects the schema violations found while validating one value.

    ``score`` counts the checks that passed. When every branch of an anyOf or oneOf fails, the scores identify the
    closest match, whose errors the client gets. Set ``inline`` when validating on the event loop: too much work then
    raises `BudgetExceeded`.
    """

    __slots__ = ("_budget", "inline", "score", "violations", "visits")

    def __init__(self, *, inline: bool = False) -> None:
        self.violations: list[_Violation] = []
        self.score = 0
        self.visits = 0
        self.inline = inline
        self._budget: ErrorBudget | None = None

    def count_visits(self, count: int) -> None:
        """Record that ``count`` more JSON values were validated.

        Raises `BudgetExceeded` if validation runs on the event loop and the total gets too high. The caller then
        retries in a worker thread.
        """
        self.visits += count
        if self.inline and self.visits > _MAX_INLINE_VISITS:
            raise BudgetExceeded

    def add(self, location: LinkedPath, build: BuildError, *, at_root: bool = False) -> None:
        """Record a schema violation at ``location``.

        ``build`` is called for its `FieldError` only if it is reported.

        With ``at_root``, the error is attributed to the whole value being validated instead of the nested field. Too
        many violations raise `ReportFull`, or `BudgetExceeded` if running on the event loop.
        """
        self.violations.append(_Violation(location, build, at_root))
        self._budget = self._budget or ErrorBudget(inline=self.inline)
        if not self._budget.spend():
            raise ReportFull

    def add_invalid(self, location: LinkedPath, value: Json, requirement: str) -> None:
        """Record an "Invalid value" error that reads ``<field path> in body <requirement>``, as kube-apiserver's do."""
        self.add(location, lambda at, name: errors.invalid(at, value, f"{name} in body {requirement}"))

    def add_wrong_type(self, location: LinkedPath, expected: str, actual: str) -> None:
        """Record a type or format mismatch."""
        self.add(
            location,
            lambda at, name: errors.type_invalid(
                at, actual, f"{name} in body must be of type {expected}: {quote(actual)}"
            ),
        )

    def add_at_root(self, location: LinkedPath, detail: Callable[[str], str]) -> None:
        """Record an error against the whole value being validated, as kube-apiserver does when a nested anyOf fails.

        The offending field, ``location``, appears only in the message, which is built as
        ``detail("spec.ports[0]")``.
        """

        def build(at: FieldPath, name: FieldPath) -> FieldError:
            return replace(errors.invalid(at, "", detail(str(name))), check=Check(path=_without_dot(name)))

        self.add(location, build, at_root=True)

    def merge(self, other: SchemaReport) -> None:
        """Add the violations and passed checks of another report, such as that of an allOf branch, to this one."""
        self.score += other.score
        for location, build, at_root in other.violations:
            self.add(location, build, at_root=at_root)

    def errors(self, root: FieldPath) -> Iterator[FieldError]:
        """Yield the recorded violations as field errors, without duplicates. ``root`` is prepended to their paths."""
        seen = set()
        for location, build, at_root in self.violations:
            path = from_links(location)
            error = build(root if at_root else errors.below(root, _without_dot(path)), path)
            if (key := (error.kind, str(error.path), error.detail)) not in seen:
                seen.add(key)
                yield error


def _without_dot(path: FieldPath) -> FieldPath:
    """Remove the leading dot of a top-level key, as kube-apiserver does in the path of an error."""
    if not path or not isinstance(path[0], str):
        return path
    name = path[0].removeprefix(".")
    return (ROOT / name).join(path[1:]) if name or path[1:] else ROOT
