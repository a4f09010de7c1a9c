"""Lint rules for schemas that reject the requests of a typed client. Each finding is proven by such a request."""

from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import STATUS, FieldPath
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.cel_terms import (
    EQUALITY,
    OLD_SELF,
    SELF,
    parse_term,
    read_paths,
    selection,
    substitute,
    subterms,
)
from crdkit.checkers.comparison import Outcome, compare
from crdkit.checkers.dry_run.crd import InternalCRD
from crdkit.checkers.lint.rules import Rules, Violation, root, schema_path
from crdkit.checkers.report.findings import field_label
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.samples.sampler import Sampler

_MAX_QUANTITIES: Final = 5
"""The number of fields to try for each section. A pod template has dozens, which behave alike."""
_OPTIONAL_OLD_SELF: Final = (("value", OLD_SELF), ("orValue", OLD_SELF, SELF))
"""How a rule with ``optionalOldSelf`` gets the old value."""
RULES: Final = Rules[CRDVersion]()


@RULES.rule(
    "immutable-quantity",
    why='A Go client writes the quantity 1 back as "1", and "0.5" as "500m", so it cannot update such an object.',
    fix="Compare quantities by value, as in quantity(string(self)) == quantity(string(oldSelf)), or use a webhook.",
)
def immutable_quantity(version: CRDVersion) -> Iterator[Violation]:
    """Report CEL rules that reject an update which only writes a quantity in its canonical form.

    Fields under ``status`` are not reported, because only controllers write them.
    """
    for node in root(version).walk():
        fields = [field for rule in node.schema.validations for field in _compared_quantities(node, rule["rule"])]
        for field in sorted(fields, key=len)[:_MAX_QUANTITIES]:
            if proof := _rejected_update(version, node, field):
                message = f'an update is rejected if it only writes {field_label(field)} back as "1" instead of 1'
                yield Violation(schema_path(node) / "x-kubernetes-validations", message, proof)
                break


def _compared_quantities(node: Node, rule: str) -> Iterator[FieldPath]:
    """Yield the quantities in the values that a CEL rule compares with their old ones, as ``self.a == oldSelf.a``."""
    term = parse_term(rule)
    for unwrapped in _OPTIONAL_OLD_SELF:
        term = substitute(term, unwrapped, OLD_SELF)
    for comparison in subterms(term):
        if comparison[0] not in EQUALITY:
            continue
        operands = dict(map(selection, comparison[1:]))
        if SELF in operands and operands[SELF] == operands.get(OLD_SELF):
            section = node.field.join(operands[SELF])
            for child in node.walk():
                if child.field.is_within(section) and not child.field.is_within(STATUS) and _is_quantity(child):
                    yield child.field


def _is_quantity(node: Node) -> bool:
    """Return whether a field accepts both 1 and "1", and they mean the same, unlike the number and name of a port."""
    if not node.source.get("x-kubernetes-int-or-string"):
        return False
    schema = Structural(pattern=node.source.get("pattern", ""))
    return all(difference.outcome is Outcome.EQUIVALENT for difference in compare(1, "1", schema))


def _rejected_update(version: CRDVersion, node: Node, field: FieldPath) -> JsonObject | None:
    """Return an object with 1 in ``field``, and the error with which a rule of ``node`` rejects its update to "1"."""
    sampler = Sampler(InternalCRD(version.crd, []), version.name)
    if sampler.root.is_oversized:
        return None
    try:
        for created in _examples(sampler, node, field):
            if not (sampler.write(created).accepted and sampler.write(created, created).accepted):
                continue
            errors = sampler.write(paths.replace(created, field, "1"), created).errors
            if own_errors := [error for error in errors if paths.matches(node.field, error.path)]:
                return {"example": created, "response": str(own_errors[0])}
    except StatusError:  # Defaults can make an example too large for the server.
        return None
    return None


def _examples(sampler: Sampler, node: Node, field: FieldPath) -> Iterator[JsonObject]:
    """Yield objects with 1 in ``field``: the smallest, and one for each value of an enum or a Boolean in the rules.

    Such a field may decide whether a section is immutable, as in ``self.suspend || self.a == oldSelf.a``.
    """
    smallest = sampler.embed(field, 1)
    yield smallest
    read = {node.field.join(path) for rule in node.schema.validations for path in read_paths(parse_term(rule["rule"]))}
    for path in sorted(read, key=str):
        if switch := sampler.root.find(path):
            yield from (paths.replace(smallest, path, value) for value in switch.finite_values)
