"""Checks the ``x-kubernetes-validations`` entries of a CRD as far as possible without compiling their CEL."""

import contextlib
from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.schema import field_paths
from crdkit.apiextensions.schema.structural import NotStructural, Structural, build
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.errors import FieldError, invalid, not_supported, required
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion

_REASONS: Final = ("FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired")


def check_rule_fields(
    schema: JsonObject, node: Structural | None, at: FieldPath, *, kube: KubeVersion
) -> Iterator[FieldError]:
    """Validate fields such as ``message`` and ``reason`` in a schema node's CEL rules, without compiling the rules.

    If ``schema`` has been parsed already, pass the result as ``node`` to avoid parsing it again.
    """
    rules = schema.get("x-kubernetes-validations") or ()
    if node is None and any(rule.get("fieldPath") for rule in rules):
        with contextlib.suppress(NotStructural):  # The keyword checks reject such a schema.
            node = build(schema)
    for index, rule in enumerate(rules):
        path = (at / "x-kubernetes-validations").index(index)
        yield from _check_rule_and_message(rule, path, kube)
        if rule.get("messageExpression", "").isspace():
            yield required(path / "messageExpression", "messageExpression must be non-empty if specified")
        if (reason := rule.get("reason")) not in (None, *_REASONS):
            yield not_supported(path / "reason", fmt.Typed(reason, fmt.quote(reason)), _REASONS)
        for detail in _field_path_errors(rule.get("fieldPath", ""), node):
            yield _invalid_field(rule, path, "fieldPath", detail, kube)


def _check_rule_and_message(rule: JsonObject, at: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    expression, message = rule.get("rule", "").strip(), rule.get("message", "")
    if not expression:
        yield required(at / "rule", "rule is not specified")
    elif message.isspace():
        yield _invalid_field(rule, at, "message", "must be non-empty if specified", kube)
    elif _has_line_break(message.strip()):
        yield _invalid_field(rule, at, "message", "must not contain line breaks", kube)
    elif _has_line_break(expression) and not message:
        yield required(at / "message", "message must be specified if rule contains line breaks")


def _field_path_errors(path: str, node: Structural | None) -> Iterator[str]:
    if path.isspace():
        yield "must be non-empty if specified"
    if _has_line_break(path):
        yield "must not contain line breaks"
    if node is not None:
        try:
            field_paths.resolve(path, node)
        except field_paths.InvalidFieldPath:
            yield "must be a valid path"


def _invalid_field(rule: JsonObject, at: FieldPath, field: str, detail: str, kube: KubeVersion) -> FieldError:
    return invalid(at / field, rule[field], detail if kube.has(Feature.SHORT_ERROR_DETAILS) else f"{field} {detail}")


def _has_line_break(string: str) -> bool:
    return "\n" in string or "\r" in string
