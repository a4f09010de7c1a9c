"""Write the scores and the failing cases into docs/reference/compatibility.md."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from typing import Final

from scripts.compat import recorded
from scripts.compat.areas import AREAS
from scripts.compat.known_failures import KNOWN_FAILURES, known_failures
from tests.support import ROOT

PAGE: Final = ROOT / "docs/reference/compatibility.md"


def updated(page: str) -> str:
    """Return the text of the page with current tables."""
    scores = [
        (f"`{area}`", AREAS[area].covers, *(_score(recorded.Run(kube, area)) for kube in recorded.KUBE_VERSIONS))
        for area in AREAS
    ]
    failures = [
        (", ".join(f"`{case}`" for case in failure.cases), ", ".join(failure.versions), failure.reason)
        for failure in KNOWN_FAILURES
    ]
    page = _replace_table(page, ("Area", "Covers", *recorded.KUBE_VERSIONS), scores)
    return _replace_table(page, ("Cases", "Versions", "Reason"), failures)


def _score(run: recorded.Run) -> str:
    cases = run.cases().keys()
    return f"{len(cases - known_failures(run.kube).keys())} of {len(cases)}" if cases else "not recorded"


def _replace_table(page: str, header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Replace the only table that has the same first heading."""
    before, after = re.split(rf"(?m)^\| {header[0]} \|.*\n(?:\|.*\n)+", page)
    first, *others = (f"| {' | '.join(row)} |\n" for row in (header, *rows))
    return "".join([before, first, "|---" * len(header) + "|\n", *others, after])


if __name__ == "__main__":
    PAGE.write_text(updated(PAGE.read_text(encoding="utf-8")), encoding="utf-8")
