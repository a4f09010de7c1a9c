"""A call that fails only sometimes is an error, whichever stage of the test has made it."""

import itertools
import random
import time

import pytest

from tests.support.checkers.conversions import LOGIN, Case, by_spec, first, found, records
from tests.support.checkers.widgets import array, string, struct

pytestmark = pytest.mark.slow

SCHEMA = struct({"hosts": array(string()), "zone": string(), "user": string()}, required=["user"])
EXPECTED = {("conversion-fails", ""), ("value-lost", "spec.zone")}


def check(fails):
    """Test a lossy conversion that fails if ``fails(number of the call)``. Return the report and the count of calls."""
    calls = itertools.count()
    lose_zone = by_spec(lambda spec: spec.pop("zone", None))

    def convert(obj, api_version):
        if fails(next(calls)):
            raise RuntimeError("concurrent map writes")
        return lose_zone(obj, api_version)

    return Case((SCHEMA, SCHEMA), convert).check(), next(calls)


def test_a_single_failure_is_an_error_in_any_call():
    _, count = check(lambda _: False)
    for failing in (*range(0, count, count // 12), count - 1):
        report, _ = check({failing}.__contains__)
        assert found(report) == EXPECTED, failing
        finding = first(report, "conversion-fails")
        assert finding.message == "the conversion fails only sometimes for the same object"
        assert finding.example["apiVersion"] == f"example.com/{finding.steps[0].version}"


def test_a_failure_that_lasts_for_a_few_calls_gets_no_cause():
    report, _ = check(lambda number: number < 4)
    assert found(report) == EXPECTED
    assert "only sometimes" in first(report, "conversion-fails").message


@pytest.mark.parametrize("seed", range(3))
def test_frequent_failures_are_one_cause_and_hide_no_loss(seed):
    chance = random.Random(seed)
    report, _ = check(lambda _: chance.random() < 0.3)
    assert found(report) == EXPECTED
    assert len({record.cause for record in records(report)}) == 2


def test_a_failure_is_reported_if_there_is_no_time_to_repeat_it(monkeypatch):
    def fail_late(spec):
        monkeypatch.setattr(time, "monotonic", lambda: start + 61)
        raise TimeoutError

    start = time.monotonic()
    monkeypatch.setattr(time, "monotonic", lambda: start)
    assert ("conversion-fails", "") in found(Case((LOGIN, LOGIN), by_spec(fail_late)).check(time_limit=60))
