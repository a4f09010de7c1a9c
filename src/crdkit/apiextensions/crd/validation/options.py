"""Options for CRD validation. An update is exempt from some requirements that the stored CRD did not meet."""

from crdkit.apiextensions.crd.ca_bundle import has_valid_ca_bundle
from crdkit.apiextensions.crd.decoding import normalize
from crdkit.apiextensions.crd.non_structural import is_structural
from crdkit.apiextensions.crd.schemas import all_nodes, version_schema
from crdkit.apiextensions.schema.checks import NO_EXISTING_RULES, ExistingRules
from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.apimachinery.meta.version import KubeVersion


@record
class ValidationOptions:
    """Says which requirements a CRD must meet, such as having a structural schema.

    The defaults are for creating a CRD. For an update, use `update_options`.
    """

    kube: KubeVersion
    require_schemas: bool = True
    require_structural: bool = True
    require_valid_ca_bundle: bool = False
    existing_rules: ExistingRules = NO_EXISTING_RULES
    unchanged_versions: frozenset[str] = frozenset()
    """Versions with an unchanged schema, which are exempt from the cost limit for a single expression."""


def update_options(new: JsonObject, old: JsonObject, *, kube: KubeVersion) -> ValidationOptions:
    """Return the validation options for updating the CRD ``old`` to ``new``.

    Some requirements are waived if ``old`` did not meet them. For example, if it lacks a schema, ``new`` may too.
    """
    rules = [rule for node in all_nodes(old) for rule in node.get("x-kubernetes-validations") or ()]
    old_schemas, new_schemas = _schemas_by_version(old, kube), _schemas_by_version(new, kube)
    return ValidationOptions(
        kube,
        require_schemas=None not in old_schemas.values(),
        require_structural=is_structural(old, kube) or _needs_structural_schema(new),
        require_valid_ca_bundle=is_true(old, "Established") and has_valid_ca_bundle(old["spec"].get("conversion")),
        existing_rules=ExistingRules(
            frozenset(rule["rule"] for rule in rules), frozenset(rule.get("messageExpression", "") for rule in rules)
        ),
        unchanged_versions=frozenset(
            name for name, schema in new_schemas.items() if deep_equal(schema, old_schemas.get(name))
        ),
    )


def _schemas_by_version(crd: JsonObject, kube: KubeVersion) -> dict[str, JsonObject | None]:
    return {version["name"]: version_schema(version) for version in normalize(crd, kube=kube)["spec"]["versions"] or ()}


def _needs_structural_schema(crd: JsonObject) -> bool:
    """Return whether a CRD uses a feature that needs a structural schema: pruning, defaults or ``x-kubernetes-*``."""
    return not crd["spec"].get("preserveUnknownFields") or any(
        keyword == "default" or (keyword.startswith("x-kubernetes-") and value)
        for node in all_nodes(crd)
        for keyword, value in node.items()
    )
