"""Draws the operator workload as an SVG bar chart."""

from collections.abc import Iterable, Mapping
from html import escape
from typing import Final

from benchmarks.results import Row

_WIDTH: Final = 760
_BAR_LEFT: Final = 270
_BAR_WIDTH: Final = 420
_TOP: Final = 64
_ROW_HEIGHT: Final = 24


def advantages(rows: Iterable[Row]) -> dict[str, float]:
    """Return the real server's CPU time divided by crdkit's, for each row of the operator workload."""
    return {row.name: 1 / row.large.ratio for row in rows if row.group == "operator" and row.large.ratio}


def draw(ratios: Mapping[str, float], label: str) -> str:
    """Return an SVG chart of the result of `advantages`. ``label`` names the other server."""
    scale, bottom = _BAR_WIDTH / max([1, *ratios.values()]), _TOP + _ROW_HEIGHT * len(ratios)
    title = f"CPU time: {escape(label)}, divided by crdkit"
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
