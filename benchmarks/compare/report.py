"""Formats results as a Markdown table and as an SVG bar chart."""

from collections.abc import Iterator, Mapping, Sequence
from html import escape
from statistics import geometric_mean
from typing import Final

from benchmarks.compare.target import Samples, Target

_WIDTH: Final = 760
_BAR_LEFT: Final = 230
_BAR_WIDTH: Final = 460
_TOP: Final = 64
_ROW_HEIGHT: Final = 24


def cpu_ratios(ours: Target, other: Target) -> dict[str, float]:
    """Return the CPU time of ``other`` divided by that of ``ours``, for the rows in which both are known."""
    pairs = {row: (samples.cpu, other.results[row].cpu) for row, samples in ours.results.items()}
    return {row: other_cpu / our_cpu for row, (our_cpu, other_cpu) in pairs.items() if our_cpu and other_cpu}


def table(targets: Sequence[Target], empty: Target) -> Iterator[str]:
    """Yield the lines of a table with the results of one or two servers and the empty one, followed by a summary."""
    ratios = cpu_ratios(*targets) if len(targets) == 2 else {}
    yield "| Request | " + " | ".join(f"{each.label}: CPU ms | per s | p99 ms" for each in targets) + " | CPU ratio |"
    yield "|---|" + "--:|" * (3 * len(targets) + 1)
    for row in targets[0].results:
        cells = [_cells(target.results[row]) for target in targets]
        yield f"| {row} | {' | '.join(cells)} | {_if_known(ratios.get(row, 0), '.1f')} |"
        if row in empty.results:
            yield f"| {row}, on {empty.label} | {_cells(empty.results[row])} |" + " - |" * (3 * len(targets) - 2)
    yield ""
    for row, ratio in cpu_ratios(empty, targets[0]).items():
        yield f'CPU time of "{row}", divided by that of {empty.label}: {ratio:.1f}.'
    if ratios:
        yield f"Geometric mean of the CPU ratios: {geometric_mean(ratios.values()):.1f}."
    for target in targets:
        if memory := target.memory_mib():
            yield f"Memory of {target.label}: {memory:.0f} MiB."


def _cells(samples: Samples) -> str:
    return f"{_if_known(samples.cpu_ms, '.2f')} | {samples.rate:.0f} | {samples.p99_ms:.0f}"


def _if_known(value: float, spec: str) -> str:
    return format(value, spec) if value else "-"


def chart(ratios: Mapping[str, float], label: str) -> str:
    """Return an SVG chart of the result of `cpu_ratios`. ``label`` names the other server."""
    scale, bottom = _BAR_WIDTH / max(1, *ratios.values()), _TOP + _ROW_HEIGHT * len(ratios)
    title = f"CPU time per request: {escape(label)}, divided by crdkit"
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {_WIDTH} {bottom + 16}" width="{_WIDTH}" role="img"',
        ' font-family="system-ui, sans-serif" font-size="13" fill="#1f2328">',
        f"<title>{title}</title>",
        '<rect width="100%" height="100%" rx="6" fill="white"/>',
        f'<text x="16" y="26" font-size="15" font-weight="600">{title}</text>',
        '<text x="16" y="46" fill="#59636e">Longer is better for crdkit. The dashed line marks equal cost.</text>',
    ]
    for index, (row, ratio) in enumerate(ratios.items()):
        top, end = _TOP + index * _ROW_HEIGHT, _BAR_LEFT + max(ratio, 1) * scale
        lines += [
            f'<text x="{_BAR_LEFT - 10}" y="{top + 13}" text-anchor="end">{escape(row)}</text>',
            f'<rect x="{_BAR_LEFT}" y="{top}" width="{ratio * scale:.0f}" height="17" rx="2" fill="#5b8def"/>',
            f'<text x="{end + 6:.0f}" y="{top + 13}">{ratio:.1f}&#215;</text>',
        ]
    lines.append(f'<path d="M{_BAR_LEFT + scale:.0f} {_TOP - 6}V{bottom}" stroke="#1f2328" stroke-dasharray="3"/>')
    return "\n".join([*lines, "</svg>\n"])
