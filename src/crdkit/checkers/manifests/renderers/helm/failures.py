"""Decides whether a failure of ``helm template`` is an error, or may be due to something that is unknown here.

Helm runs again with each of the `alternatives`. The failure is an error if one of its problems remains under all of
them. Helm's messages are compared with each other, and never searched for words.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Final, NamedTuple

from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.renderers.helm import alternatives
from crdkit.checkers.manifests.renderers.helm.alternatives import Alternative, MissingDependencies
from crdkit.checkers.manifests.renderers.helm.template import Command
from crdkit.checkers.manifests.renderers.programs import ProgramError
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.unchecked import Unchecked

_LIST_ITEM: Final = re.compile(r"^- .*+(?>\n ++.*+)*+", re.MULTILINE)
"""An item of the list in which Helm reports the violations of a schema, with the items below it."""
_GROUP_OF_ITEMS: Final = re.compile(r"- at '[^'\n]*+': validation failed\n")
_POSITION: Final = re.compile(r"(?<![\w./-])([\w./-]++:[0-9]++):[0-9]++")
"""The name of a template with a line, and then a column."""


class Explanation(NamedTuple):
    """A possible ``cause`` of a failure, with the ``command`` of an alternative that renders objects worth checking."""

    cause: Unchecked
    command: Command | None = None


def explain(failure: ProgramError, candidates: Iterable[Alternative], tree: Tree) -> Explanation | None:
    """Return the unknown input that may have caused a failure, or None if the failure is certain.

    That is the input of the first usable alternative that Helm accepts. Otherwise each alternative rules out the
    problems that it lacks, and the one that rules out the last problem gives the input.
    """
    remaining = problems(failure)
    explanation = None
    for alternative in candidates:
        result = alternative.command.try_run(tree)
        cause = alternative.cause._replace(message=str(failure))
        if isinstance(result, list) and alternative.is_usable:
            return Explanation(cause, alternative.command)
        if isinstance(result, list):
            remaining = set()
        elif not alternative.may_break:
            remaining &= problems(result)
            cause = cause._replace(message=f"{failure}; without that: {result}")
        elif _is_at_same_place(result, failure):
            remaining &= problems(result)
        if not remaining and explanation is None:
            explanation = Explanation(cause)
    return explanation


def is_unknown_key(failure: ProgramError, command: Command, tree: Tree) -> bool:
    """Return whether a schema rejects the name of a key, which no value and no other value file can mend."""
    result = alternatives.accepting_any_keys(command).try_run(tree)
    # An item with further lines is a choice, of which another branch may fit.
    return any("\n" not in problem for problem in problems(failure) - problems(result))


def is_in_own_values(failure: ProgramError, command: Command, missing: MissingDependencies, tree: Tree) -> bool:
    """Return whether a template reads below a value that the chart lacks, and that no dependency can supply."""
    if missing.may_set_any_value or not _POSITION.search(failure.stderr):
        return False
    result = missing.with_own_values(command).try_run(tree)
    return isinstance(result, list) or not _is_at_same_place(result, failure)


def _is_at_same_place(failure: ProgramError, other: ProgramError) -> bool:
    return _POSITION.findall(failure.stderr) == _POSITION.findall(other.stderr)


def problems(failure: list[Document] | ProgramError) -> set[str]:
    """Return the items of the list in Helm's message, or else the whole message, without the columns in it."""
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
