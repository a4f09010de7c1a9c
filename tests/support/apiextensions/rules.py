"""Helpers for building schemas with rules and running them."""

from typing import Any

from crdkit.apiextensions.schema.checks import NO_EXISTING_RULES, ExistingRules, check_schema
from crdkit.apiextensions.schema.compiled import CompiledSchema
from crdkit.apiextensions.schema.rules.checks import RuleChecker
from crdkit.apiextensions.schema.rules.interpreter import RuleResults
from crdkit.apiextensions.schema.rules.rule_set import SchemaRules
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.version import V1_36, KubeVersion

Schema = dict[str, Any]


def with_rules(schema: Schema, *rules: str | Schema) -> Schema:
    """Add rules to a schema node. A string is short for ``{"rule": string}``."""
    written = [{"rule": rule} if isinstance(rule, str) else rule for rule in rules]
    return {**schema, "x-kubernetes-validations": written}


def spec_schema(**fields: Schema) -> Schema:
    """Return a root schema with the given fields in ``spec``."""
    return {"type": "object", "properties": {"spec": {"type": "object", "properties": fields}}}


def schema_errors(
    schema: Schema,
    *,
    kube: KubeVersion = V1_36,
    known: ExistingRules = NO_EXISTING_RULES,
    enforce_expression_limit: bool = True,
) -> list[str]:
    """Return the error messages for a schema at the path ``S``."""
    rules = RuleChecker(kube, known, enforce_expression_limit=enforce_expression_limit)
    found = check_schema(schema, ROOT / "S", kube=kube, status_subresource=False, rule_checker=lambda: rules)
    return [error.text(kube) for error in found]


def rules_of(schema: Schema, kube: KubeVersion = V1_36) -> SchemaRules:
    """Compile the rules of a schema."""
    rules = CompiledSchema(schema, kube=kube).rules
    assert rules is not None
    return rules


def run_rules(schema: Schema, spec: Any, old: Any = None, *, kube: KubeVersion = V1_36) -> RuleResults:
    """Run the rules on an object with the given spec."""
    return rules_of(schema, kube).validate({"spec": spec}, None if old is None else {"spec": old})


def failures(schema: Schema, spec: Any, old: Any = None, *, kube: KubeVersion = V1_36) -> list[str]:
    """Return the rule error messages for an object with the given spec."""
    return [error.text(kube) for error in run_rules(schema, spec, old, kube=kube).errors]
