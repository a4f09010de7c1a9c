"""The flow control kinds."""

from tests.support.apiserver.resources import decoded


def test_priority_levels_are_defaulted() -> None:
    level = decoded("PriorityLevelConfiguration", {"spec": {"limited": {"limitResponse": {"queuing": {"queues": 9}}}}})
    limited = level["spec"]["limited"]
    assert limited["nominalConcurrencyShares"] == 30
    assert limited["limitResponse"]["queuing"] == {"queues": 9, "handSize": 8, "queueLengthLimit": 50}
