"""Validation of the schema in a CRD. `check_schema` is the entry point; each module covers one subject."""

from collections.abc import Callable

from crdkit.apiextensions.schema.checks.defaults import check_defaults
from crdkit.apiextensions.schema.checks.keywords import KeywordChecks
from crdkit.apiextensions.schema.checks.rule_sites import (
    NO_EXISTING_RULES,
    ExistingRules,
    Position,
    RuleChecks,
    RuleSite,
)
from crdkit.apiextensions.schema.checks.status_root import check_status_root
from crdkit.apiextensions.schema.checks.structure import check_structure
from crdkit.apiextensions.schema.structural import NotStructural, build
from crdkit.apimachinery.meta.errors import FieldError, forbidden, invalid
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion

__all__ = ["NO_EXISTING_RULES", "ExistingRules", "Position", "RuleChecks", "RuleSite", "check_schema"]


def check_schema(
    schema: JsonObject,
    at: FieldPath,
    *,
    kube: KubeVersion,
    status_subresource: bool,
    rule_checker: Callable[[], RuleChecks] | None = None,
    require_structural: bool = True,
) -> list[FieldError]:
    """Validate the openAPIV3Schema of a CRD. ``at`` is the schema's path in the CRD, for error messages.

    Individual keywords are always checked. With ``require_structural``, the structure, the defaults and the CEL
    rules are checked too, in that order, and an error in one phase skips the later ones. ``rule_checker`` is called
    only if the schema has CEL rules, and returns the object that checks them; None omits those checks.
    ``status_subresource`` restricts the keywords allowed at the root.

    The metadata of embedded resources inside defaults is normalized in place, ready to be stored.
    """
    errors = list(check_status_root(schema, at)) if status_subresource else []
    if schema.get("nullable"):
        errors.append(forbidden(at / "nullable", "nullable cannot be true at the root"))
    if not require_structural:
        return errors + KeywordChecks(schema, at, structural=None, kube=kube).errors
    try:
        root = build(schema)
    except NotStructural as error:
        # Every unsupported keyword but $schema has a more specific error.
        errors += KeywordChecks(schema, at, structural=None, kube=kube).errors
        return errors or [invalid(at, "", str(error))]
    rules = rule_checker() if rule_checker and root.contains_rules else None
    blocking = check_structure(root, at, kube=kube) or check_defaults(root, at, kube=kube, rules=rules)
    keywords = KeywordChecks(schema, at, structural=root, kube=kube)
    errors += blocking + keywords.errors
    return errors if blocking or rules is None else errors + rules.compile(keywords.sites)
