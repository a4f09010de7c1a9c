"""Single measurements, and the rows of medians that are made from them."""

import json
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from statistics import median
from typing import Final, NamedTuple

CPU: Final = "CPU ms"
WALL: Final = "wall ms"
MEMORY: Final = "MiB"


class Measurement(NamedTuple):
    """One figure of crdkit or of its peer. ``size`` is the N in ``name``, or 0 for an operation without an input."""

    group: str
    name: str
    unit: str
    size: int
    seed: int
    is_peer: bool
    value: float


class Figures(NamedTuple):
    """The medians for one size. ``ratio`` is the median of each run's ratio, since noise affects both sides alike."""

    size: int
    ours: float
    peer: float | None
    ratio: float | None


class Row(NamedTuple):
    """An operation with its figures for the small and the large input. One without an input has only ``large``."""

    group: str
    name: str
    unit: str
    small: Figures | None
    large: Figures
    growth: float | None
    """How many times the small input's cost the large one has. It is the median of each run's, as for the ratio."""


def rows(measurements: Iterable[Measurement]) -> list[Row]:
    """Return a row for each operation, in the order in which they were measured."""
    result = []
    for (group, name, unit), of_row in _grouped(measurements, "group", "name", "unit").items():
        *small, large = sorted(map(_figures, _grouped(of_row, "size").values()))
        result.append(Row(group, name, unit, small[0] if small else None, large, _growth(of_row)))
    return result


def save(measurements: Iterable[Measurement], path: Path) -> None:
    """Write measurements as JSON."""
    path.write_text(json.dumps([measurement._asdict() for measurement in measurements], indent=1))


def load(path: Path) -> list[Measurement]:
    """Read what `save` has written."""
    return [Measurement(**fields) for fields in json.loads(path.read_text())]


def _grouped(measurements: Iterable[Measurement], *fields: str) -> Mapping[tuple[str, ...], list[Measurement]]:
    groups: dict[tuple[str, ...], list[Measurement]] = {}
    for measurement in measurements:
        groups.setdefault(tuple(getattr(measurement, field) for field in fields), []).append(measurement)
    return groups


def _growth(measurements: Sequence[Measurement]) -> float | None:
    growths = []
    for of_run in _grouped((each for each in measurements if not each.is_peer), "seed").values():
        small, *larger = sorted(of_run, key=lambda each: each.size)
        if larger and small.value:
            growths.append(larger[-1].value / small.value)
    return median(growths) if growths else None


def _figures(measurements: Sequence[Measurement]) -> Figures:
    ours = {each.seed: each.value for each in measurements if not each.is_peer}
    peer = {each.seed: each.value for each in measurements if each.is_peer}
    ratios = [ours[seed] / value for seed, value in peer.items() if value]
    return Figures(
        measurements[0].size,
        median(ours.values()),
        median(peer.values()) if peer else None,
        median(ratios) if ratios else None,
    )
