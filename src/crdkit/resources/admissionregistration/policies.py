"""Defaulting and validation of ValidatingAdmissionPolicy and MutatingAdmissionPolicy."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Final

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.features import Feature
from crdkit.meta.paths import ROOT, FieldPath
from crdkit.meta.types import JsonObject
from crdkit.meta.validation import names
from crdkit.meta.version import KubeVersion
from crdkit.resources.admissionregistration import matching
from crdkit.resources.builtin.checks import SPEC, enum_field
from crdkit.resources.builtin.field_types.conditions import validate_conditions

_REASONS: Final = ("Forbidden", "Invalid", "RequestEntityTooLarge")
_PATCH_FIELDS: Final[Mapping[str, str]] = {"ApplyConfiguration": "applyConfiguration", "JSONPatch": "jsonPatch"}
_MAX_AUDIT_ANNOTATIONS: Final = 20
_MAX_VALUE_EXPRESSION_BYTES: Final = 5 * 1024
_IDENTIFIER: Final = re.compile("[_a-zA-Z][_a-zA-Z0-9]*", re.ASCII)
_RESERVED: Final = frozenset(
    (
        *("true", "false", "null", "in", "as", "break", "const", "continue", "else", "for", "function"),
        *("if", "import", "let", "loop", "package", "namespace", "return", "var", "void", "while"),
    )
)


def default_policy(obj: JsonObject) -> None:
    """Apply the defaults of a validating or mutating policy."""
    spec = obj["spec"]
    spec.setdefault("failurePolicy", "Fail")
    if (constraints := spec.get("matchConstraints")) is not None:
        matching.default_match_resources(constraints)


class _Options:
    """The state for validating one admission policy, mainly the CEL compilers for its expressions.

    ``old`` is the stored policy, or None on create. ``mutates`` is true for a MutatingAdmissionPolicy.
    """

    def __init__(self, new: JsonObject, old: JsonObject | None, kube: KubeVersion, *, mutates: bool = False) -> None:
        from crdkit.admission.cel.compilation import Compiler  # noqa: PLC0415 (CEL is slow to import)

        spec, old_spec = new["spec"], old["spec"] if old else {}
        has_params, stored = spec.get("paramKind") is not None, set(_expressions(old_spec))
        has_variables = mutates or bool(spec.get("variables"))
        self.kube, self.mutates = kube, mutates
        self.compiler = Compiler(kube, has_params=has_params, has_variables=has_variables, stored=stored)
        self.condition_compiler = Compiler(kube, has_params=has_params, stored=stored)
        self.same_conditions = all(
            (spec.get(field) or None) == (old_spec.get(field) or None) for field in ("paramKind", "matchConditions")
        )


def _expressions(spec: JsonObject) -> Iterator[str]:
    """Yield every CEL expression in a policy spec."""
    for field in ("matchConditions", "variables", "validations", "auditAnnotations", "mutations"):
        for item in spec.get(field) or ():
            holder = item.get("applyConfiguration") or item.get("jsonPatch") or item
            yield from (holder[key] for key in ("expression", "messageExpression", "valueExpression") if key in holder)


def validate_validating_policy(obj: JsonObject, old: JsonObject | None, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate a ValidatingAdmissionPolicy; ``old`` is None on create."""
    spec, options = obj["spec"], _Options(obj, old, kube)
    yield from _validate_common(spec, options)
    yield from _validate_variables(spec, options)
    validations, annotations = spec.get("validations") or (), spec.get("auditAnnotations") or ()
    if not validations and not annotations:
        detail = "validations or auditAnnotations must contain at least one item"
        yield errors.required(SPEC / "validations", detail)
        yield errors.required(SPEC / "auditAnnotations", detail)
    for index, validation in enumerate(validations):
        yield from _validate_validation(validation, (SPEC / "validations").index(index), options)
    if len(annotations) > _MAX_AUDIT_ANNOTATIONS:
        yield errors.invalid(
            SPEC / "auditAnnotations",
            annotations,
            f"must not have more than {_MAX_AUDIT_ANNOTATIONS} auditAnnotations",
        )
    seen: set[str] = set()
    for index, annotation in enumerate(annotations):
        path = (SPEC / "auditAnnotations").index(index)
        yield from _validate_annotation(annotation, obj["metadata"].get("name", ""), path, options)
        if annotation["key"] in seen:
            yield errors.duplicate(path / "key", annotation["key"])
        seen.add(annotation["key"])


def _validate_common(spec: JsonObject, options: _Options) -> Iterator[FieldError]:
    kube = options.kube
    yield from enum_field(spec, SPEC, "failurePolicy", matching.FAILURE_POLICIES)
    if (param := spec.get("paramKind")) is not None:
        yield from _validate_param_kind(param, SPEC / "paramKind")
    constraints = spec.get("matchConstraints")
    if constraints is None:
        yield errors.required(SPEC / "matchConstraints")
    else:
        path = SPEC / "matchConstraints"
        yield from matching.validate_match_resources(constraints, path, kube)
        if not constraints.get("resourceRules"):
            yield errors.required(path / "resourceRules")
        if options.mutates:
            yield from matching.validate_mutating_operations(constraints, path)
    if not options.same_conditions:
        conditions = spec.get("matchConditions") or ()
        yield from matching.validate_conditions(conditions, SPEC / "matchConditions", kube, options.condition_compiler)


def _validate_param_kind(param: JsonObject, path: FieldPath) -> Iterator[FieldError]:
    api_version, kind = param.get("apiVersion", ""), param.get("kind", "")
    group, _, version = api_version.rpartition("/")
    if not api_version:
        yield errors.required(path / "apiVersion")
    elif api_version.count("/") > 1:
        yield errors.invalid(path / "apiVersion", api_version, f"unexpected GroupVersion string: {api_version}")
    else:
        if group and (messages := names.dns1123_subdomain(group)):
            yield errors.invalid(path / "apiVersion", group, ",".join(messages))
        if not version:
            yield errors.invalid(path / "apiVersion", api_version, "version must be specified")
        elif messages := names.dns1035_label(version):
            yield errors.invalid(path / "apiVersion", version, ",".join(messages))
    if not kind:
        yield errors.required(path / "kind")
    elif messages := names.dns1035_label(kind.lower()):
        yield errors.invalid(
            path / "kind", kind, f"may have mixed case, but should otherwise match: {','.join(messages)}"
        )


def _validate_variables(spec: JsonObject, options: _Options) -> Iterator[FieldError]:
    for index, variable in enumerate(spec.get("variables") or ()):
        path = (SPEC / "variables").index(index)
        name: str = variable["name"]
        if not name.strip():
            yield errors.required(path / "name", "name is not specified")
        elif not _IDENTIFIER.fullmatch(name) or name in _RESERVED:
            detail = (
                "must be a valid CEL identifier"
                if options.kube.has(Feature.SHORT_ERROR_DETAILS)
                else "name is not a valid CEL identifier"
            )
            yield errors.invalid(path / "name", name, detail)
        expression = variable["expression"]
        if not expression.strip():
            yield errors.required(path / "expression", "expression is not specified")
        elif error := options.compiler.add_variable(name, expression).error:
            yield errors.invalid(path / "expression", expression, error)


def _validate_validation(validation: JsonObject, path: FieldPath, options: _Options) -> Iterator[FieldError]:
    expression, message = validation["expression"], validation.get("message", "")
    message_expression = validation.get("messageExpression", "")
    prefix = "" if options.kube.has(Feature.SHORT_ERROR_DETAILS) else "message "
    if not expression.strip():
        yield errors.required(path / "expression", "expression is not specified")
    elif error := options.compiler.condition(expression).error:
        yield errors.invalid(path / "expression", expression, error)
    if message_expression and not message_expression.strip():
        yield errors.invalid(path / "messageExpression", message_expression, "must be non-empty if specified")
    elif message_expression and (error := options.compiler.message(message_expression).error):
        yield errors.invalid(path / "messageExpression", message_expression, error)
    if message and not message.strip():
        yield errors.invalid(path / "message", message, f"{prefix}must be non-empty if specified")
    elif {"\n", "\r"} & set(message.strip()):
        yield errors.invalid(path / "message", message, f"{prefix}must not contain line breaks")
    yield from enum_field(validation, path, "reason", _REASONS)


def _validate_annotation(
    annotation: JsonObject, policy: str, path: FieldPath, options: _Options
) -> Iterator[FieldError]:
    key, source = annotation["key"], annotation["valueExpression"]
    expression = source.strip()
    qualified_key = f"{policy}/{key}"
    if not policy:
        yield errors.invalid(path / "key", key, "requires metadata.name be non-empty")
    else:
        yield from (
            errors.invalid(path / "key", qualified_key, message)
            for message in names.label_key(qualified_key, options.kube)
        )
    if not expression:
        yield errors.required(path / "valueExpression", "valueExpression is not specified")
    elif len(expression.encode("utf-8", "surrogatepass")) > _MAX_VALUE_EXPRESSION_BYTES:
        yield errors.required(
            path / "valueExpression", f"must not exceed {_MAX_VALUE_EXPRESSION_BYTES} bytes in length"
        )
    elif error := options.compiler.audit_annotation(expression).error:
        yield errors.invalid(path / "valueExpression", source, error)


def validate_status(status: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate the status of a ValidatingAdmissionPolicy."""
    path = ROOT / "status"
    for index, warning in enumerate((status.get("typeChecking") or {}).get("expressionWarnings") or ()):
        item_path = (path / "typeChecking" / "expressionWarnings").index(index)
        if not warning["warning"]:
            yield errors.required(item_path / "warning")
        if not warning["fieldRef"].strip():
            yield errors.required(item_path / "fieldRef")
    yield from validate_conditions(status.get("conditions") or [], path / "conditions", kube)


def validate_mutating_policy(obj: JsonObject, old: JsonObject | None, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate a MutatingAdmissionPolicy; ``old`` is None on create."""
    spec, options = obj["spec"], _Options(obj, old, kube, mutates=True)
    yield from _validate_common(spec, options)
    yield from _validate_variables(spec, options)
    mutations = spec.get("mutations") or ()
    if not mutations:
        yield errors.required(SPEC / "mutations", "mutations must contain at least one item")
    for index, mutation in enumerate(mutations):
        yield from _validate_mutation(mutation, (SPEC / "mutations").index(index), options)
    if not spec.get("reinvocationPolicy"):
        yield errors.required(SPEC / "reinvocationPolicy")
    else:
        yield from enum_field(spec, SPEC, "reinvocationPolicy", matching.REINVOCATION_POLICIES)


def _validate_mutation(mutation: JsonObject, path: FieldPath, options: _Options) -> Iterator[FieldError]:
    """Validate one of a MutatingAdmissionPolicy's ``mutations``, including its CEL expression.

    It must set either ``jsonPatch`` or ``applyConfiguration``, whichever its ``patchType`` names.
    """
    patch_type = mutation["patchType"]
    if not patch_type:
        yield errors.required(path / "patchType")
        return
    if patch_type not in _PATCH_FIELDS:
        yield errors.not_supported(path / "patchType", patch_type, tuple(_PATCH_FIELDS))
        return
    field = _PATCH_FIELDS[patch_type]
    body = mutation.get(field)
    if body is None:
        yield errors.required(path / field, f"must be specified when patchType is {patch_type}")
    elif not (expression := body.get("expression", "").strip()):
        yield errors.required(path / field / "expression")
    elif error := options.compiler.mutation(expression, patch_type).error:
        yield errors.invalid(path / field / "expression", expression, error)
    for other in _PATCH_FIELDS.values():
        if other != field and mutation.get(other) is not None:
            yield errors.invalid(path / other, f"{{{other}}}", f"must not be specified when patchType is {patch_type}")
