"""Validation of values against ``anyOf``, ``oneOf``, ``allOf`` and ``not``, which Kubernetes calls junctors."""

from collections.abc import Callable, Iterable

from crdkit.apiextensions.schema.structural import Structural
from crdkit.apiextensions.schema.validation.report import SchemaReport
from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta.paths import LinkedPath


def validate_junctors(
    schema: Structural, run_branch: Callable[[Structural], SchemaReport], location: LinkedPath, report: SchemaReport
) -> None:
    """Check a value against a schema's anyOf, oneOf, allOf and not, adding violations to ``report``.

    ``run_branch`` validates the value against one subschema and returns the result.
    """

    def fail(requirement: str) -> None:
        report.add_at_root(location, lambda name: f"{quote(name)} {requirement}")

    if schema.any_of:
        valid, best = _best_branch(map(run_branch, schema.any_of), stop_at_valid=True)
        if not valid:
            fail("must validate at least one schema (anyOf)")
        report.merge(best)
    if schema.one_of:
        valid, best = _best_branch(map(run_branch, schema.one_of), stop_at_valid=False)
        if valid != 1:
            found = f"{valid} valid alternatives" if valid else "none valid"
            fail(f"must validate one and only one schema (oneOf). Found {found}")
        if valid <= 1:
            report.merge(best)
    valid = 0
    for branch in map(run_branch, schema.all_of):
        valid += not branch.violations
        report.merge(branch)
    if valid < len(schema.all_of):
        fail("must validate all the schemas (allOf)" + ("" if valid else ". None validated"))
    if schema.not_ is not None and not run_branch(schema.not_).violations:
        fail("must not validate the schema (not)")


def _best_branch(branches: Iterable[SchemaReport], *, stop_at_valid: bool) -> tuple[int, SchemaReport]:
    """Given the results for the branches of an anyOf or oneOf, return how many matched and the result to report.

    That is a matching branch if there is one, and otherwise the one that passed the most checks. ``stop_at_valid``
    stops at the first match.
    """
    valid, best = 0, None
    for branch in branches:
        if not branch.violations:
            valid, best = valid + 1, branch
            if stop_at_valid:
                break
        elif best is None or (not valid and branch.score > best.score):
            best = branch
    assert best is not None
    return valid, best
