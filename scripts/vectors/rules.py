"""Runs the test vectors for validation rules: CRD validation errors, and the results for custom resources."""

import re
from collections.abc import Iterable
from typing import Any

from crdkit.apiextensions.schema.checks import check_schema
from crdkit.apiextensions.schema.rules.cel_schema import to_cel_schema
from crdkit.apiextensions.schema.rules.checks import RuleChecker
from crdkit.apiextensions.schema.rules.compiler import RuleTypes, compile_rule
from crdkit.apiextensions.schema.rules.costs import max_occurrences
from crdkit.apiextensions.schema.rules.rule_set import BUDGET, SchemaRules
from crdkit.apiextensions.schema.structural import build
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.version import KubeVersion
from scripts.vectors.files import Result, Vector

_RULE_FIELDS = ("rule", "message", "messageExpression", "reason", "fieldPath", "optionalOldSelf")
_PARTS = {
    "compileError", "fieldPath", "maxCardinality", "maxCost", "messageExpressionError", "messageExpressionMaxCost",
    "usesOldSelf", "validate",
}  # fmt: skip
_TYPE_NAME = re.compile(r"selfType\d+")


def schema_result(vector: Vector, kube: KubeVersion) -> Result:
    """Return the CRD validation errors for a schema and, if it is valid, the result of validating an object."""
    schema = vector["schema"]
    found = check_schema(
        schema, ROOT / "$", kube=kube, status_subresource=False, rule_checker=lambda: RuleChecker(kube)
    )
    result: Result = {"crdErrors": _sorted(_serialize(found, kube))}
    if not found and "self" in vector:
        result["validate"] = _validated(vector, SchemaRules.of(build(schema), kube), ROOT, kube)
        result["validate"]["errors"] = _sorted(result["validate"]["errors"])
    return result


def rule_result(vector: Vector, kube: KubeVersion) -> Result:
    """Return the compilation result of a rule at the schema's root, and its result for a value at ``spec``."""
    rule = {field: vector[field] for field in _RULE_FIELDS if field in vector}
    node = build({**vector["schema"], "x-kubernetes-validations": [rule]})
    types = RuleTypes(to_cel_schema(node, kube))
    compiled = compile_rule(rule, node, types, kube)
    result: Result = {"usesOldSelf": compiled.uses_old_self}
    if compiled.error:
        return {"compileError": _TYPE_NAME.sub("selfType0", compiled.error)}
    if compiled.message_error:
        result["messageExpressionError"] = _TYPE_NAME.sub("selfType0", compiled.message_error)
    if not vector["rule"].strip():
        result |= {"maxCardinality": 0, "maxCost": 0}
    if compiled.expression is not None:
        result["maxCardinality"] = max_occurrences(types.declared.min_size)
        result["maxCost"] = compiled.expression.estimate(types.provider).high
    if compiled.message_expression is not None:
        result["messageExpressionMaxCost"] = compiled.message_expression.estimate(types.provider).high
    if compiled.field_path:
        result["fieldPath"] = str(compiled.field_path)
    if "self" in vector:
        result["validate"] = _validated(vector, SchemaRules.of(node, kube, is_root=False), ROOT / "spec", kube)
    return result


def _validated(vector: Vector, rules: SchemaRules | None, path: Any, kube: KubeVersion) -> Result:
    budget = vector.get("budget", BUDGET)
    if rules is None:
        return {"errors": [], "remaining": budget}
    outcome = rules.validate_value(vector["self"], vector.get("oldSelf"), path, budget=budget)
    return {"errors": _serialize(outcome.errors, kube), "remaining": outcome.budget}


def _serialize(errors: Iterable[FieldError], kube: KubeVersion) -> list[Result]:
    return [
        {
            "error": _TYPE_NAME.sub("selfType0", error.text(kube)),
            "field": error.path_in_message,
            "type": error.kind.reason,
        }
        for error in errors
    ]


def _sorted(errors: list[Result]) -> list[Result]:
    return sorted(errors, key=lambda error: str(error["error"]))


def rule_differences(vector: Vector, want: Result, kube: KubeVersion) -> dict[str, tuple[Any, Any]]:
    """Return the expected and actual value of each part of the result that differs."""
    if vector["mode"] == "tree":
        got, names = schema_result(vector, kube), {"crdErrors", "validate"}
    else:
        got, names = rule_result(vector, kube), {"compileError"} if "compileError" in want else _PARTS
    return {name: (want.get(name), got.get(name)) for name in sorted(names) if want.get(name) != got.get(name)}
