"""The selection of Kubernetes' e2e specs, and the evaluation of their results."""

import re

import pytest

from scripts.conformance import specs
from scripts.conformance.known_failures import KNOWN_FAILURES

WATCH = "[sig-api-machinery] Watchers should restart (from 0.5) [Conformance]"
SLOW = "[sig-apps] CronJob should wait [Slow] [Conformance]"
OTHER = "[sig-apps] Job should run"
NODE = "[sig-node] Pods should run [Conformance]"
LISTING = "The following spec names can be used:\n" + "".join(
    f"    k8s.io/kubernetes/test/e2e/a.go:12: {name}\n" for name in (WATCH, SLOW, OTHER, NODE)
)
SUCCESS = "SUCCESS! -- 1 Passed | 0 Failed | 0 Pending | 3302 Skipped\nPASS\n"


def test_conformance_specs_of_the_control_plane_are_selected_with_slow_ones_first() -> None:
    assert specs.select(LISTING, specs.CONFORMANCE) == [SLOW, WATCH]


def test_pattern_selects_among_all_specs() -> None:
    assert specs.select(LISTING, "should run") == [OTHER, NODE]
    assert specs.select(LISTING, "spec names") == []


def test_focus_matches_only_the_whole_name() -> None:
    assert re.search(specs.focus(WATCH), f"Kubernetes e2e suite {WATCH}")
    assert not re.search(specs.focus(OTHER), f"Kubernetes e2e suite {OTHER} twice")


@pytest.mark.parametrize(
    ("log", "expected"),
    [
        (SUCCESS, specs.PASSED),
        (SUCCESS.replace("1 Passed", "0 Passed"), "did not run"),
        (SUCCESS.replace("1 Passed", "2 Passed"), "did not run"),
        (f"{SUCCESS}--- FAIL: TestE2E (1.00s)\n", "failed"),
        ("FAIL! -- 1 Passed | 0 Failed | 0 Pending | 3302 Skipped\n", "failed"),
        ("  [TIMEDOUT] A suite timeout occurred\nFAIL! - Suite Timeout Elapsed -- 0 Passed | 1 Failed\n", "timed out"),
        (f"Traceback (most recent call last):\n{SUCCESS}", "caused a traceback"),
        ("unshare: unshare failed: Operation not permitted\n", "did not finish"),
        ("", "did not finish"),
    ],
)
def test_outcome(log: str, expected: str) -> None:
    assert specs.outcome(log) == expected


@pytest.mark.parametrize("outcome", ["failed", "did not run", "did not finish"])
def test_only_a_listed_spec_may_fail(outcome: str) -> None:
    outcomes = {WATCH: specs.PASSED, SLOW: outcome}
    assert specs.summarize(outcomes, {"CronJob should wait": "A reason."}).is_successful
    summary = specs.summarize(outcomes, {})
    assert not summary.is_successful
    assert summary.lines == [
        f"UNEXPECTED ({outcome}): {SLOW}",
        "[sig-api-machinery] 1 of 1",
        "[sig-apps] 0 of 1",
        "1 of 2 specs passed. Unexpected failures: 1",
    ]


def test_listed_spec_that_passes_is_reported() -> None:
    summary = specs.summarize({OTHER: specs.PASSED}, {"Job should run": "A reason."})
    assert summary.is_successful
    assert summary.lines[0] == f"Passed, although it is listed as failing: {OTHER}"


@pytest.mark.parametrize("outcomes", [{}, {OTHER: "failed"}])
def test_run_in_which_nothing_passes_is_not_successful(outcomes: dict[str, str]) -> None:
    assert not specs.summarize(outcomes, {"Job should run": "A reason."}).is_successful


def test_known_failures_are_listed_by_title() -> None:
    assert KNOWN_FAILURES
    assert list(map(specs.title, KNOWN_FAILURES)) == list(KNOWN_FAILURES)


def test_traceback_is_unexpected_even_in_a_known_failure() -> None:
    outcomes = {WATCH: specs.outcome("Traceback (most recent call last):"), SLOW: specs.PASSED}
    assert not specs.summarize(outcomes, {specs.title(WATCH): "It needs an image."}).is_successful
