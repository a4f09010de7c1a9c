"""A short fuzzing run that keeps the fuzzer working; `make fuzz` is the long one."""

import math

import pytest

from scripts.fuzz.fuzzer import Fuzzer, load_conversations
from scripts.fuzz.target import running_target


@pytest.mark.slow
def test_mutated_requests_reach_validation_and_cause_no_traceback():
    conversations = load_conversations("rules/transition.yaml")
    with running_target(max_stall=math.inf) as target:
        fuzzer = Fuzzer(target, seed=1)
        while fuzzer.codes.total() < 500:
            fuzzer.play(conversations)
    assert target.failures == []
    assert {200, 201, 400, 422} <= fuzzer.codes.keys()
