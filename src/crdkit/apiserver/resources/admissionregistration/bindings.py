"""Defaulting and validation of admission policy bindings."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.resources.admissionregistration import matching
from crdkit.apiserver.resources.builtin.checks import DNS_SUBDOMAIN, LABEL_SELECTOR, PATH_SEGMENT, invalid_if, one_of
from crdkit.apiserver.resources.builtin.declarative import declared_required
from crdkit.apiserver.resources.builtin.rules import Required, Scope, all_of, each_unique, struct


def default_binding(obj: JsonObject) -> None:
    """Set the defaults of a ValidatingAdmissionPolicyBinding or MutatingAdmissionPolicyBinding in place."""
    if (constraints := obj["spec"].get("matchResources")) is not None:
        matching.set_matching_defaults(constraints)


def _validate_name_or_selector(param: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    name, selector = param.get("name", ""), param.get("selector")
    exclusive = "name and selector are mutually exclusive"
    yield from PATH_SEGMENT(name, path / "name", scope)
    if name and selector is not None:
        yield errors.forbidden(path / "name", exclusive)
    if selector is not None:
        yield from LABEL_SELECTOR(selector, path / "selector", scope)
        if name:
            yield errors.forbidden(path / "selector", exclusive)
    elif not name:
        yield errors.required(path, "one of name or selector must be specified")


_NOT_DENY_AND_WARN: Final = invalid_if(
    lambda actions: "Deny" in actions and "Warn" in actions,
    "must not contain both Deny and Warn "
    "(repeating the same validation failure information in the API response and headers serves no purpose)",
    "[]admissionregistration.v1.ValidationAction",
)
_ACTIONS: Final = declared_required(
    each_unique(one_of("Audit", "Deny", "Warn")),
    _NOT_DENY_AND_WARN,
    detail="at least one validation action is required",
)
_COMMON: Final = struct(
    policyName=declared_required(DNS_SUBDOMAIN),
    paramRef=all_of(_validate_name_or_selector, struct(parameterNotFoundAction=Required(one_of("Deny", "Allow")))),
    matchResources=matching.MATCH_RESOURCES,
)
VALIDATING_SPEC: Final = all_of(_COMMON, struct(validationActions=_ACTIONS))
MUTATING_SPEC: Final = all_of(_COMMON, struct(matchResources=matching.NO_DELETE))
