"""The explanation of a finding."""

from __future__ import annotations

import pytest

from crdkit.explore.comparison import Difference
from crdkit.explore.explorer import group
from crdkit.explore.faults import Experiment
from crdkit.explore.journal import Request, Target
from crdkit.explore.report import _decisive_write
from crdkit.explore.run import Result


def write(verb: str, kind: str) -> Request:
    return Request(1, 0, Target(verb, "", f"{kind.lower()}s", "", "default", "a"), 200, True, f"{kind} default/a")


def result(*requests: Request, kinds: tuple[str, ...] = ("Role", "Secret"), rule: str = "extra") -> Result:
    found = [Difference(rule, f"{kind} default/a") for kind in kinds]
    return Result(Experiment("kill", 1, write("create", "Pod").target, 1, ""), 1, "", 1, found, requests=list(requests))


@pytest.mark.parametrize(
    ("requests", "explanation"),
    [
        ("create:Role delete:Pod delete:Secret create:Role", "Decisive write: 0.0s 200 delete secrets default/a"),
        ("update:Secret", "Missing write: create roles default/a"),
        ("create:Role update:Role", "Decisive write: 0.0s 200 update roles default/a"),
    ],
)
def test_the_decisive_write_is_the_first_that_the_reference_lacks(requests: str, explanation: str) -> None:
    actual = result(*(write(*each.split(":")) for each in requests.split()))
    assert _decisive_write(actual, result(write("create", "Role"))) == explanation


def test_a_race_is_confirmed_by_another_fault_but_not_by_itself() -> None:
    first, second = (result(kinds=(kind,), rule="recreated") for kind in ("Role", "Secret"))
    first.reruns = [result(kinds=())]
    assert [each.is_confirmed for each in group([first])] == [False]
    assert [each.is_confirmed for each in group([first, second])] == [True]
