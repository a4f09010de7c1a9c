"""Selects specs from the list that e2e.test prints, and evaluates their results."""

import re
from collections.abc import Iterable, Mapping
from typing import Final, NamedTuple

SIGS: Final = ("api-machinery", "apps", "architecture", "auth", "cli", "instrumentation")
"""The SIGs whose conformance specs are about the control plane. The others test nodes, networks and storage."""
CONFORMANCE: Final = rf"^\[sig-({'|'.join(SIGS)})\].*\[Conformance\]"
_SUITE: Final = "Kubernetes e2e suite"
PASSED: Final = "passed"
_CRASHED: Final = "caused a traceback"


class Summary(NamedTuple):
    """The ``lines`` to print after a run, and whether it ``is_successful``."""

    lines: list[str]
    is_successful: bool


def select(listing: str, pattern: str) -> list[str]:
    """Return the names that match a pattern in the output of ``e2e.test --list-tests``, slow specs first."""
    names = re.findall(r"^ +\S+:\d+: (.+)$", listing, re.MULTILINE)
    matching = {name for name in names if re.search(pattern, name)}
    return sorted(matching, key=lambda name: (-time_limit(name), name))


def time_limit(name: str) -> int:
    """Return the seconds that a spec may take. A slow one may wait ten minutes for a compaction."""
    return 900 if "[Slow]" in name else 300


def focus(name: str) -> str:
    """Return the pattern with which Ginkgo runs one spec, and none whose name only contains that name."""
    return f"^{re.escape(f'{_SUITE} {name}')}$"


def title(name: str) -> str:
    """Return a spec's name without its labels, such as ``[Serial]``, which change between releases."""
    return " ".join(re.sub(r"\[[^]]*\]", "", name).split())


def outcome(log: str) -> str:
    """Return `PASSED` if the log shows that exactly one spec ran and passed, and otherwise what happened instead.

    The exit code cannot show that. It is 0 for a skipped spec, and ``crdkit run`` fails if a spec needs no program.
    """
    if "Traceback (most recent call last):" in log:
        return _CRASHED
    if "[TIMEDOUT]" in log:
        return "timed out"
    if re.search(r"^(--- )?FAIL\b", log, re.MULTILINE):
        return "failed"
    counts = re.search(r"^SUCCESS! -- (\d+) Passed \| 0 Failed", log, re.MULTILINE)
    if counts is None:
        return "did not finish"
    return PASSED if counts[1] == "1" else "did not run"


def summarize(outcomes: Mapping[str, str], known_failures: Mapping[str, str]) -> Summary:
    """Compare the outcome of each spec, by name, with the reasons for the known failures, by title."""
    lines = []
    unexpected = 0
    for name, result in sorted(outcomes.items()):
        reason = known_failures.get(title(name))
        if result == PASSED and reason:
            lines.append(f"Passed, although it is listed as failing: {name}")
        elif reason and result != _CRASHED:
            lines.append(f"Known failure: {name}\n  {reason}")
        elif result != PASSED:
            lines.append(f"UNEXPECTED ({result}): {name}")
            unexpected += 1
    lines += _scores(outcomes)
    passed = list(outcomes.values()).count(PASSED)
    lines.append(f"{passed} of {len(outcomes)} specs passed. Unexpected failures: {unexpected}")
    return Summary(lines, is_successful=passed > 0 and unexpected == 0)


def _scores(outcomes: Mapping[str, str]) -> Iterable[str]:
    by_sig: dict[str, list[str]] = {}
    for name, result in sorted(outcomes.items()):
        by_sig.setdefault(name.split()[0], []).append(result)
    return (f"{sig} {results.count(PASSED)} of {len(results)}" for sig, results in by_sig.items())
