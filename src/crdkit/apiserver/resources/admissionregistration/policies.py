"""Defaulting and validation of ValidatingAdmissionPolicy and MutatingAdmissionPolicy."""

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.registry.tables.jsonpath import JSONPath, JSONPathError
from crdkit.apiserver.resources.admissionregistration import matching
from crdkit.apiserver.resources.builtin.checks import QUALIFIED_NAME, invalid_if, one_of
from crdkit.apiserver.resources.builtin.field_types.conditions import validate_conditions
from crdkit.apiserver.resources.builtin.rules import Required, Scope, all_of, each, each_unique, first_failure, struct

_PATCH_FIELDS: Final[Mapping[str, str]] = {"ApplyConfiguration": "applyConfiguration", "JSONPatch": "jsonPatch"}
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
        matching.set_matching_defaults(constraints)


class _PolicyScope(Scope):
    """The context for validating one admission policy, mainly the CEL compilers for its expressions.

    ``old`` is the stored policy, or None on create.
    """

    def __init__(self, new: JsonObject, old: JsonObject | None, kube: KubeVersion) -> None:
        from crdkit.apiserver.admission.cel.compilation import Compiler  # noqa: PLC0415 (CEL is slow to import)

        spec, old_spec = new["spec"], old["spec"] if old else {}
        has_params, stored = spec.get("paramKind") is not None, set(_expressions(old_spec))
        super().__init__(kube)
        self.name = new["metadata"].get("name", "")
        self.mutates = new["kind"] == "MutatingAdmissionPolicy"
        has_variables = self.mutates or bool(spec.get("variables"))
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


def validate_policy(obj: JsonObject, old: JsonObject | None, kube: KubeVersion) -> Iterable[FieldError]:
    """Validate a ValidatingAdmissionPolicy or MutatingAdmissionPolicy; ``old`` is None on create."""
    scope = _PolicyScope(obj, old, kube)
    return (_MUTATING_SPEC if scope.mutates else _VALIDATING_SPEC)(obj["spec"], SPEC, scope)


def _validate_has_effect(spec: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if not spec.get("validations") and not spec.get("auditAnnotations"):
        detail = "validations or auditAnnotations must contain at least one item"
        yield errors.required(path / "validations", detail)
        yield errors.required(path / "auditAnnotations", detail)


def _validate_match_conditions(
    conditions: list[JsonObject], path: FieldPath, scope: _PolicyScope
) -> Iterable[FieldError]:
    return () if scope.same_conditions else matching.match_conditions(scope.condition_compiler)(conditions, path, scope)


def _validate_param_kind(param: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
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


def _validate_variable(variable: JsonObject, path: FieldPath, scope: _PolicyScope) -> Iterator[FieldError]:
    name, expression = variable["name"], variable["expression"]
    if not name.strip():
        yield errors.required(path / "name", "name is not specified")
    elif not _IDENTIFIER.fullmatch(name) or name in _RESERVED:
        prefix = "must be" if scope.kube.has(Feature.SHORT_ERROR_DETAILS) else "name is not"
        yield errors.invalid(path / "name", name, f"{prefix} a valid CEL identifier")
    if not expression.strip():
        yield errors.required(path / "expression", "expression is not specified")
    elif error := scope.compiler.add_variable(name, expression).error:
        yield errors.invalid(path / "expression", expression, error)


def _validate_validation(validation: JsonObject, path: FieldPath, scope: _PolicyScope) -> Iterator[FieldError]:
    expression, message = validation["expression"], validation.get("message", "")
    message_expression = validation.get("messageExpression", "")
    prefix = "" if scope.kube.has(Feature.SHORT_ERROR_DETAILS) else "message "
    if not expression.strip():
        yield errors.required(path / "expression", "expression is not specified")
    elif error := scope.compiler.condition(expression).error:
        yield errors.invalid(path / "expression", expression, error)
    if message_expression and not message_expression.strip():
        yield errors.invalid(path / "messageExpression", message_expression, "must be non-empty if specified")
    elif message_expression and (error := scope.compiler.message(message_expression).error):
        yield errors.invalid(path / "messageExpression", message_expression, error)
    if message and not message.strip():
        yield errors.invalid(path / "message", message, f"{prefix}must be non-empty if specified")
    elif {"\n", "\r"} & set(message.strip()):
        yield errors.invalid(path / "message", message, f"{prefix}must not contain line breaks")


def _validate_annotation(annotation: JsonObject, path: FieldPath, scope: _PolicyScope) -> Iterator[FieldError]:
    key, source = annotation["key"], annotation["valueExpression"]
    expression = source.strip()
    if not scope.name:
        yield errors.invalid(path / "key", key, "requires metadata.name be non-empty")
    else:
        yield from QUALIFIED_NAME(f"{scope.name}/{key}", path / "key", scope)
    if not expression:
        yield errors.required(path / "valueExpression", "valueExpression is not specified")
    elif len(expression.encode("utf-8", "surrogatepass")) > _MAX_VALUE_EXPRESSION_BYTES:
        yield errors.required(
            path / "valueExpression", f"must not exceed {_MAX_VALUE_EXPRESSION_BYTES} bytes in length"
        )
    elif error := scope.compiler.audit_annotation(expression).error:
        yield errors.invalid(path / "valueExpression", source, error)


def _validate_mutation(mutation: JsonObject, path: FieldPath, scope: _PolicyScope) -> Iterator[FieldError]:
    """Validate one of a MutatingAdmissionPolicy's ``mutations``, including its CEL expression.

    It must set either ``jsonPatch`` or ``applyConfiguration``, whichever its ``patchType`` names.
    """
    patch_type = mutation["patchType"]
    field = _PATCH_FIELDS[patch_type]
    body = mutation.get(field)
    if body is None:
        yield errors.required(path / field, f"must be specified when patchType is {patch_type}")
    elif not (expression := body.get("expression", "").strip()):
        yield errors.required(path / field / "expression")
    elif error := scope.compiler.mutation(expression, patch_type).error:
        yield errors.invalid(path / field / "expression", expression, error)
    for other in _PATCH_FIELDS.values():
        if other != field and mutation.get(other) is not None:
            yield errors.invalid(path / other, f"{{{other}}}", f"must not be specified when patchType is {patch_type}")


def _validate_field_ref(value: str, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if not (value := value.strip()):
        yield errors.required(path)
    try:  # Unlike the paths in a CRD, this one may start with a number, a string or a name.
        JSONPath(re.sub(r"""^(?:[+-]?\d+(?:\.\d*)?(?![\d.])|'[^']?'|"[^"]*"|(?=[^\W\d]))""", ".", value))
    except JSONPathError as error:
        yield errors.invalid(path, value, f"invalid JSONPath: {error}")


_COMMON: Final = struct(
    failurePolicy=matching.FAILURE_POLICY,
    paramKind=_validate_param_kind,
    matchConstraints=Required(matching.MATCH_RESOURCES, struct(resourceRules=Required())),
)
_VALIDATIONS: Final = each(_validate_validation, struct(reason=one_of("Forbidden", "Invalid", "RequestEntityTooLarge")))
_AUDIT_ANNOTATIONS: Final = all_of(
    invalid_if(lambda annotations: len(annotations) > 20, "must not have more than 20 auditAnnotations"),
    each_unique(_validate_annotation, "key"),
)
_VALIDATING_SPEC: Final = all_of(
    _COMMON,
    struct(matchConditions=_validate_match_conditions, variables=each(_validate_variable)),
    _validate_has_effect,
    struct(validations=_VALIDATIONS, auditAnnotations=_AUDIT_ANNOTATIONS),
)
_MUTATION: Final = first_failure(struct(patchType=Required(one_of(*_PATCH_FIELDS))), _validate_mutation)
_MUTATING_SPEC: Final = all_of(
    _COMMON,
    struct(
        matchConstraints=matching.NO_DELETE,
        matchConditions=_validate_match_conditions,
        variables=each(_validate_variable),
        mutations=Required(each(_MUTATION), detail="mutations must contain at least one item"),
        reinvocationPolicy=Required(matching.REINVOCATION_POLICY),
    ),
)
POLICY_STATUS: Final = struct(
    typeChecking=struct(expressionWarnings=each(struct(warning=Required(), fieldRef=_validate_field_ref))),
    conditions=validate_conditions,
)
