"""Checks that a field mentioned in a schema's top-level allOf, anyOf, oneOf or not is also declared outside them."""

from collections.abc import Iterator

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.errors import FieldError, required
from crdkit.apimachinery.meta.paths import FieldPath


def check_completeness(root: Structural, at: FieldPath) -> Iterator[FieldError]:
    """Report fields that a schema mentions in its top-level allOf, anyOf, oneOf or not, but does not declare.

    For example, ``anyOf: [{properties: {spec: ...}}]`` requires ``spec`` in the schema's own ``properties``. The
    same applies to the ``items`` of lists.
    """
    yield from _check_junctors(root, root, at, at)


def _check_junctors(node: Structural, outer: Structural, at: FieldPath, branch_at: FieldPath) -> Iterator[FieldError]:
    if node.not_ is not None:
        yield from _check_branch(node.not_, outer, at, branch_at / "not")
    for name, branches in (("allOf", node.all_of), ("anyOf", node.any_of), ("oneOf", node.one_of)):
        for index, branch in enumerate(branches):
            yield from _check_branch(branch, outer, at, (branch_at / name).index(index))


def _check_branch(
    branch: Structural, outer: Structural | None, at: FieldPath, branch_at: FieldPath
) -> Iterator[FieldError]:
    """Report each of the ``properties`` and ``items`` that the schema ``branch`` has but ``outer`` lacks.

    ``branch`` lies inside an allOf, anyOf, oneOf or not. ``outer`` is the regular declaration of the same field, or
    None if there is none. ``branch_at`` and ``at`` are their respective paths in the CRD.
    """
    if outer is None:
        yield required(at, f"because it is defined in {branch_at}")
        return
    yield from _check_junctors(branch, outer, at, branch_at)
    if branch.items is not None:
        yield from _check_branch(branch.items, outer.items, at / "items", branch_at / "items")
    for name, child in branch.properties.items():
        yield from _check_branch(
            child, outer.properties.get(name), (at / "properties").key(name), (branch_at / "properties").key(name)
        )
