"""Decides whether a failure of ``helm template`` is an error, or may be due to an input that crdkit does not know.

Helm runs again with each alternative, which is the command with another guess for such an input. A failure consists of
problems: its schema violations, or else its whole message. It is an error if one problem occurs under every
alternative. Helm's messages are compared with each other, and not interpreted.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Any, Final, NamedTuple, override

from crdkit.checkers.manifests.parse.documents import Document, ProgramError
from crdkit.checkers.manifests.render.build import CertainFailure
from crdkit.checkers.manifests.render.helm import alternatives, value_files
from crdkit.checkers.manifests.render.helm.alternatives import Alternative, MissingDependencies
from crdkit.checkers.manifests.render.helm.charts import VALUES, Chart
from crdkit.checkers.manifests.render.helm.template import Command, Values
from crdkit.checkers.manifests.render.tree import Tree
from crdkit.checkers.report.unchecked import Unchecked

_LIST_ITEM: Final = re.compile(r"^- .*+(?>\n ++.*+)*+", re.MULTILINE)
"""An item of the list in which Helm reports the violations of a schema, with the items below it."""
_GROUP_OF_ITEMS: Final = re.compile(r"- at '[^'\n]*+': validation failed\n")
_POSITION: Final = re.compile(r"(?<![\w./-])([\w./-]++:[0-9]++):[0-9]++")
"""The name of a template with a line, and then a column."""


class MalformedValues(CertainFailure):
    """Helm cannot parse the value file with the name ``file``."""

    def __init__(self, message: str, line: int, file: str) -> None:
        super().__init__(message, line)
        self.file = file

    @override
    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (str(self), self.line, self.file)


class Explanation(NamedTuple):
    """The unknown input that may have caused a failure, and a ``command`` to render instead, if Helm accepts one."""

    cause: Unchecked
    command: Command | None = None


def explain(failure: ProgramError, candidates: Iterable[Alternative], tree: Tree) -> Explanation | None:
    """Return the unknown input that may have caused a failure, or None if the failure is certain.

    The first alternative that Helm accepts explains the failure. If there is none, each alternative eliminates
    the problems that do not occur under it, and the alternative that eliminates the last problem is the explanation.
    """
    remaining = problems(failure)
    explanation = None
    for alternative in candidates:
        result = alternative.command.try_run(tree)
        cause = alternative.cause._replace(message=str(failure))
        if isinstance(result, list):
            return Explanation(cause, alternative.command)
        if not alternative.may_break:
            remaining &= problems(result)
            cause = cause._replace(message=f"{failure}; without that: {result}")
        elif _is_at_same_place(result, failure):
            remaining &= problems(result)
        if not remaining and explanation is None:
            explanation = Explanation(cause)
    return explanation


def parse_failure(failure: ProgramError, command: Command, chart: Chart, tree: Tree) -> CertainFailure | None:
    """Return the error to report if Helm cannot even parse a chart and its values.

    Helm may accept a value file that crdkit finds malformed, so one is the cause only if the failure needs it.
    """
    parsing = alternatives.only_parsed(command)
    if not (found := problems(parsing.try_run(tree))):
        return None
    for values, without in _without_each_value_file(parsing, chart, tree):
        if values.error_line and problems(without.try_run(tree)) != found:
            message = f"{failure} ({values.advice})" if values.advice else str(failure)
            return MalformedValues(message, values.error_line, values.name)
    return CertainFailure(str(failure), 1)


def _without_each_value_file(command: Command, chart: Chart, tree: Tree) -> Iterator[tuple[Values, Command]]:
    """Yield each given value file, and the defaults in the chart's directory, with the command that lacks them."""
    for values in command.values:
        yield values, replace(command, values=[other for other in command.values if other != values])
    for name, content in command.package.items():
        if name.rpartition("/")[2] == VALUES and (file := chart.directory / name) in chart.files:
            yield value_files.parse(content, tree.name(file)), command.with_files({name: b""})


def is_unknown_key(failure: ProgramError, command: Command, tree: Tree) -> bool:
    """Return whether a key violates ``additionalProperties: false``, which no further values can correct."""
    result = alternatives.accepting_any_keys(command).try_run(tree)
    # A problem of several lines lists the branches of an anyOf or oneOf, and another branch may allow the key.
    return any("\n" not in problem for problem in problems(failure) - problems(result))


def is_in_own_values(failure: ProgramError, command: Command, missing: MissingDependencies, tree: Tree) -> bool:
    """Return whether a template fails on ``.Values.a.b`` for lack of an ``a`` that no missing dependency can supply."""
    if missing.may_set_any_value or not _POSITION.search(failure.stderr):
        return False
    result = missing.with_own_values(command).try_run(tree)
    return isinstance(result, list) or not _is_at_same_place(result, failure)


def _is_at_same_place(failure: ProgramError, other: ProgramError) -> bool:
    return _POSITION.findall(failure.stderr) == _POSITION.findall(other.stderr)


def problems(failure: list[Document] | ProgramError) -> set[str]:
    """Return the schema violations in Helm's message, or else the whole message without column numbers.

    ``failure`` is a result of `Command.try_run`. A list of objects is a success, which has no problems.
    """
    if isinstance(failure, list):
        return set()
    found = set()
    pending = _LIST_ITEM.findall(failure.stderr)
    for item in pending:  # The list grows meanwhile.
        if heading := _GROUP_OF_ITEMS.match(item):  # The items below it are independent of each other.
            pending += _LIST_ITEM.findall(item[heading.end() - 1 :].replace("\n  ", "\n"))
        else:
            found.add(item)
    return found or {_POSITION.sub(r"\1", failure.stderr)}
