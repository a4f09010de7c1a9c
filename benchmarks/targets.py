"""The limits that the rows should stay within. Tests do not check them, because a busy machine would fail."""

from enum import Enum, auto
from typing import Final, NamedTuple

from benchmarks.results import CPU, Row


class Of(Enum):
    """The figure that a target limits."""

    RATIO = auto()
    VALUE = auto()
    BASELINE = auto()
    """The share of the figure in ``--baseline``."""


class Target(NamedTuple):
    """The highest acceptable figure for the input of one size."""

    limit: float
    size: int
    of: Of = Of.RATIO


GROWTH: Final = 12
"""Ten times the input may cost this many times as much."""
SERVER_RATIO: Final = 1.5
"""The limit for each row of the server that has no target of its own."""
SERVER_GROUPS: Final = {"operator", "lists", "custom", "crds", "writes", "admission", "rbac", "cleanup", "proxy"}
TARGETS: Final = {
    "lists": {
        "list N pods by field, again": Target(1, 5000),
        "list N pods in protobuf, again": Target(1, 5000),
        "list the metadata of N pods, again": Target(1, 5000),
        "list N pods by field, first": Target(3, 5000),
        "list N pods in protobuf, first": Target(3, 5000),
        "list the metadata of N pods, first": Target(3, 5000),
        "watch N pods from the start in protobuf, first": Target(2, 5000),
        "watch-list N pods in protobuf, first": Target(2, 5000),
        "list N pods in protobuf, first: rise of peak memory": Target(60, 5000, Of.VALUE),
    },
    "rbac": {
        "change one of N ClusterRoles, and get an object": Target(1, 1000),
    },
    "crds": {
        "all of OpenAPI v3 with N CRDs, after that apply": Target(1.5, 100),
    },
    "validate": {
        "validate N built-in objects": Target(2.5, 10_000),
        "validate N custom resources": Target(1.8, 1000),
        "validate one file with N Deployments": Target(5, 1),
    },
    "fixture": {
        "pytest with N tests in a new environment, beside --assert=plain": Target(1.15, 1),
        "pytest with 40 tests and N large CRDs": Target(0.6, 50, Of.BASELINE),
    },
    "simulation": {
        "simulate a Deployment of N pods": Target(0.5, 1000, Of.BASELINE),
        "simulate a rolling update of N pods": Target(0.5, 1000, Of.BASELINE),
    },
    "migration": {
        "migrate-storage of N objects: the command": Target(0.5, 1000, Of.BASELINE),
        "migrate-storage of N objects: the server": Target(0.5, 1000, Of.BASELINE),
    },
}


def target_of(row: Row) -> Target | None:
    """Return the target of a row, if it has one."""
    is_of_server = row.group in SERVER_GROUPS and row.unit == CPU
    return TARGETS.get(row.group, {}).get(row.name, Target(SERVER_RATIO, row.large.size) if is_of_server else None)
