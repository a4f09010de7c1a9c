"""Drift: someone deletes an object that the operator has created and owns. It must come back."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase
from typing import Final, NamedTuple

from crdkit.explore.comparison import Difference, differences_after_change, major
from crdkit.explore.operator import Crashed
from crdkit.explore.run import QUIET_SECONDS, Context, Result
from crdkit.explore.scenario import delete
from crdkit.testing import Rejected

_NOT_RESTORED: Final = ("PersistentVolumeClaim ", "Job ")
"""A claim's data cannot be restored, and a Job need not run twice."""


class Deletion(NamedTuple):
    """The deletion of the object with a label, after a step."""

    step: int
    name: str

    @property
    def id(self) -> str:
        """The value of ``--only`` that selects this deletion."""
        return f"drift:{self.name.replace(' ', ':')}"

    def __str__(self) -> str:
        return f"Someone deletes {self.name}."


def plan(context: Context) -> list[Deletion]:
    """Return a deletion for each object that the operator has created for a sample, one of each kind first."""
    step = context.fullest_step()
    state = context.expected[step]
    created = {each.object for each in context.references[0].requests if each.code == 201 and each.step}
    names = [
        name
        for name in sorted(state.names)
        if state.objects[name][0]["metadata"].get("ownerReferences") and not name.startswith(_NOT_RESTORED)
        if any(fnmatchcase(each, name) for each in created)
    ]
    kinds = [name.partition(" ")[0] for name in names]
    ranked = sorted(enumerate(names), key=lambda pair: pair[0] - kinds.index(kinds[pair[0]]))
    return [Deletion(step, name) for _, name in ranked]


def perform(context: Context, histories: Sequence[Deletion]) -> Iterator[Result]:
    """Delete an object, and compare the outcome with the state before."""
    (deletion,) = histories
    name, expected = deletion.name, context.expected[deletion.step]
    is_generated = name.startswith("Secret ") and any(each == name for each, _ in context.masks.values)

    def differences() -> list[Difference]:
        found = differences_after_change(expected, run.journal.state(), expected, previous)
        found = [each for each in found if each.key != ("replaced", name, ())] + run.failing_writes(found)
        # The copies of a password cannot agree with a new one, and it may be safer to make none.
        return [it._replace(is_minor=True) for it in found] if is_generated else found

    with context.run() as run:
        run.follow(deletion.step)
        run.begin_change("the deletion")
        previous = run.journal.state()
        try:
            delete(previous.objects[name][:1], "", run.server)
            run.converge(lambda: not major(differences()), context.patience, QUIET_SECONDS)
        except Rejected as error:
            yield run.result(deletion, notes=[f"the deletion is rejected: {error}"])
        except Crashed as error:
            yield run.result(deletion, [Difference("crash", "the run", detail=str(error))])
        else:
            found = differences()
            gone = [each for each in found if each.rule == "missing" and each.object.startswith(name)]
            yield run.result(deletion, gone or found, cause="not restored" if gone else None)
