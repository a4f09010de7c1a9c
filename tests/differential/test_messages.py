"""The comparison of the messages of rejections."""

import pytest

from scripts.differential.__main__ import report
from scripts.differential.comparison import Outcome
from scripts.differential.messages import MessageDifference, compare, parts_of


def rejection(*fields, kind="Pod"):
    causes = [{"field": field, "message": "Required value"} for field in fields]
    listed = ", ".join(f"{field}: Required value" for field in dict.fromkeys(fields))
    return parts_of({"message": f"{kind} is invalid: [{listed}]", "details": {"causes": causes}})


def test_only_the_order_of_causes_is_ignored():
    assert compare(rejection("a", "b"), rejection("b", "a")) is None
    assert compare(rejection("a", "b"), rejection("a", "c"))
    assert compare(rejection("a", "b"), rejection("a", "b", "b"))
    assert compare(rejection("a", "b"), rejection("a", "b", kind="Job"))


@pytest.mark.parametrize(("rejections", "passes"), [(400, False), (401, True)])
def test_fails_from_half_a_percent_of_the_rejections(capsys, rejections, passes):
    differences = [MessageDifference([f"a[{index}]"], ["b"]) for index in range(2)]
    outcome = Outcome([], [422] * rejections + [200] * 600, differences)
    assert report({7: outcome}, examples=1) is passes
    assert "2 like this one of seed 7" in capsys.readouterr().out
