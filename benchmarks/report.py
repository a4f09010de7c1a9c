"""Formats rows as a Markdown table."""

from collections.abc import Callable, Iterator, Sequence

from benchmarks import targets
from benchmarks.results import CPU, Figures, Row
from benchmarks.targets import Of


def table(rows: Sequence[Row], baseline: Sequence[Row] = ()) -> Iterator[str]:
    """Yield the lines of a table, ordered by the large input's ratio. A figure that misses its target is bold."""
    earlier = {(row.name, row.large.size): row.large.ours for row in baseline}
    columns = ["N", f"crdkit, {CPU}", "Peer", "Ratio", "Growth", *(["Of baseline"] if baseline else []), "Target"]
    yield f"| Group | Operation | {' | '.join(columns)} |"
    yield "|---|---|" + "--:|" * len(columns)
    for row in sorted(rows, key=lambda row: -(row.large.ratio or 0)):
        before = earlier.get((row.name, row.large.size))
        share = row.large.ours / before if before else None
        cells = [
            row.group,
            row.name if row.unit == CPU else f"{row.name} ({row.unit})",
            _both(row, lambda figures: f"{figures.size:,}" if figures.size else "-"),
            _both(row, lambda figures: _number(figures.ours)),
            _both(row, lambda figures: _number(figures.peer)),
            _both(row, lambda figures: _ratio(figures.ratio)),
            _bold_if(_ratio(row.growth), row.unit == CPU and (row.growth or 0) > targets.GROWTH),
            *([_ratio(share)] if baseline else []),
            _target(row, share),
        ]
        yield f"| {' | '.join(cells)} |"


def _target(row: Row, share: float | None) -> str:
    """Return a row's target, unless this run lacks the size, the peer or the baseline that it refers to."""
    target = targets.target_of(row)
    figures = next((each for each in (row.small, row.large) if target and each and each.size == target.size), None)
    if not (target and figures):
        return ""
    value, suffix = {
        Of.RATIO: (figures.ratio, "" if figures is row.large else f" for N = {target.size}"),
        Of.VALUE: (figures.ours, f" {row.unit}"),
        Of.BASELINE: (share, " of baseline"),
    }[target.of]
    return "" if value is None else _bold_if(f"{target.limit:g}{suffix}", value > target.limit)


def _both(row: Row, cell: Callable[[Figures], str]) -> str:
    cells = [cell(figures) for figures in (row.small, row.large) if figures]
    return "-" if set(cells) == {"-"} else " / ".join(cells)


def _number(value: float | None) -> str:
    return "-" if value is None else f"{value:,.0f}" if value >= 10 else f"{value:.1f}"


def _ratio(value: float | None) -> str:
    return "-" if value is None else f"{value:.1f}" if value >= 2 else f"{value:.2f}"


def _bold_if(text: str, is_missed: bool) -> str:
    return f"**{text}**" if is_missed else text
