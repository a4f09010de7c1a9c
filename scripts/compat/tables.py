"""Write the scores, the failing cases and the built-in kinds into their pages in docs/reference."""

import re
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Final

from scripts.compat import kinds_table, recorded
from scripts.compat.areas import AREAS
from scripts.compat.known_failures import KNOWN_FAILURES, known_failures
from scripts.support import ROOT

_COMPATIBILITY: Final = ROOT / "docs/reference/compatibility.md"
_KINDS: Final = ROOT / "docs/reference/kinds.md"


def updated_pages() -> dict[Path, str]:
    """Return the text of each page with current tables."""
    return {
        _COMPATIBILITY: _with_scores(_COMPATIBILITY.read_text(encoding="utf-8")),
        _KINDS: _replace_table(_KINDS.read_text(encoding="utf-8"), kinds_table.HEADER, kinds_table.rows()),
    }


def _with_scores(page: str) -> str:
    scores = [
        (f"`{area}`", AREAS[area].covers, *(_score(recorded.Run(kube, area)) for kube in recorded.KUBE_VERSIONS))
        for area in AREAS
    ]
    failures = [
        (", ".join(f"`{case}`" for case in failure.cases), ", ".join(failure.versions), failure.reason)
        for failure in KNOWN_FAILURES
    ]
    page = _replace_table(page, ("Area", "Covers", *map(_releases, recorded.KUBE_VERSIONS)), scores)
    return _replace_table(page, ("Cases", "Versions", "Reason"), failures)


def _releases(kube: str) -> str:
    return ", ".join(sorted({run.release for run in recorded.runs() if run.kube == kube})) or kube


def _score(run: recorded.Run) -> str:
    cases = run.cases().keys()
    return f"{len(cases - known_failures(run.kube).keys())} of {len(cases)}" if cases else "not recorded"


def _replace_table(page: str, header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Replace the only table that has the same first heading."""
    before, after = re.split(rf"(?m)^\| {header[0]} \|.*\n(?:\|.*\n)+", page)
    first, *others = (f"| {' | '.join(row)} |\n" for row in (header, *rows))
    return "".join([before, first, "|---" * len(header) + "|\n", *others, after])


if __name__ == "__main__":
    for path, text in updated_pages().items():
        path.write_text(text, encoding="utf-8")
