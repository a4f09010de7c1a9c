"""The limits on the estimated cost of a CRD's CEL validation rules, which are checked when the CRD is written."""

import heapq
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from crdkit.apiextensions.schema.checks.rule_sites import RuleSite
from crdkit.apimachinery.meta.errors import FieldError, forbidden
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.cel.costs import MAX_COST
from crdkit.cel.openapi.decl_types import MAX_REQUEST_BYTES

EXPRESSION_LIMIT: Final = 10_000_000
"""The limit for one expression, over all its evaluations on an object."""
SCHEMA_LIMIT: Final = 100_000_000
"""The limit for all expressions of a schema together."""


@record
class Bound:
    """A size limit in a schema: the ``keyword`` maxItems, maxProperties or maxLength on the node at the path ``at``.

    ``current`` is the keyword's value, or None if the schema does not set it.
    """

    at: FieldPath
    keyword: str
    current: int | None


def enclosing_bounds(site: RuleSite) -> Iterator[Bound]:
    """Yield a `Bound` with the maxItems or maxProperties of each list and map around the schema node ``site``.

    These limits determine how often the node's CEL rules can run. The innermost comes first. A list or map without a
    limit gives a `Bound` whose ``current`` is None.
    """
    for ancestor in site.ancestors():
        node = ancestor.node
        if node.type == "array":
            yield Bound(ancestor.at, "maxItems", node.max_items)
        elif node.type == "object" and node.additional_properties is not None:
            yield Bound(ancestor.at, "maxProperties", node.max_properties)


def cardinality(limits: Iterable[int | None], min_size: int) -> int:
    """Return how many times a value can occur in one object, and so how often its CEL rules can run.

    ``limits`` holds the maxItems or maxProperties of each enclosing list or map. If one is None (unset), the result
    is the number of values of ``min_size`` bytes that fit into a request.
    """
    product = 1
    for limit in limits:
        if limit is None:
            return max_occurrences(min_size)
        product = min(product * max(int(limit), 0), MAX_COST)
    return product


def max_occurrences(min_size: int) -> int:
    """Estimate the maximum length of a list or map that has no size limit in its schema.

    This is the number of items of ``min_size`` bytes, plus a comma each, that fit into the largest allowed request.
    """
    return MAX_REQUEST_BYTES // (min_size + 1)


def over_limit(at: FieldPath, subject: str, cost: int, limit: int) -> FieldError:
    """Return the error for a CEL cost estimate above ``limit``: ``<subject> exceeds budget by factor of 2.0x ...``."""
    ratio = cost / limit
    factor = "more than 100" if ratio > 100 else f"{ratio:f}" if ratio < 1.5 else f"{ratio:.1f}"
    return forbidden(
        at,
        f"{subject} exceeds budget by factor of {factor}x (try simplifying the rule, or adding maxItems,"
        " maxProperties, and maxLength where arrays, maps, and strings are declared)",
    )


def check_total(costs: Sequence[tuple[FieldPath, int]], root: FieldPath) -> Iterator[FieldError]:
    """Report an error if the estimated costs of a schema's CEL expressions add up to more than Kubernetes allows.

    ``costs`` pairs each expression's path with its cost. Up to four of the most expensive get an error of their own.
    """
    total = min(sum(cost for _, cost in costs), MAX_COST)
    if total <= SCHEMA_LIMIT:
        return
    for at, cost in heapq.nlargest(4, costs, key=lambda entry: entry[1]):
        if cost >= SCHEMA_LIMIT // 100:
            yield forbidden(
                at, "contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema"
            )
    subject = "x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema"
    yield over_limit(root, subject, total, SCHEMA_LIMIT)
