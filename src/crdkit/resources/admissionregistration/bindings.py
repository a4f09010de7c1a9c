"""Defaulting and validation of admission policy bindings."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.paths import FieldPath
from crdkit.meta.selectors import structured_selectors
from crdkit.meta.types import JsonObject
from crdkit.meta.validation import names
from crdkit.meta.version import KubeVersion
from crdkit.resources.admissionregistration import matching
from crdkit.resources.builtin.checks import SPEC, enum_field

_ACTIONS: Final = ("Audit", "Deny", "Warn")
_NOT_FOUND_ACTIONS: Final = ("Deny", "Allow")


def default_binding(obj: JsonObject) -> None:
    """Set the defaults of a ValidatingAdmissionPolicyBinding or MutatingAdmissionPolicyBinding in place."""
    if (constraints := obj["spec"].get("matchResources")) is not None:
        matching.default_match_resources(constraints)


def validate_validating_binding(obj: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate a ValidatingAdmissionPolicyBinding."""
    yield from _validate_binding(obj["spec"], kube)
    yield from _validate_actions(obj["spec"].get("validationActions") or [], SPEC / "validationActions")


def validate_mutating_binding(obj: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate a MutatingAdmissionPolicyBinding."""
    yield from _validate_binding(obj["spec"], kube)
    if (constraints := obj["spec"].get("matchResources")) is not None:
        yield from matching.validate_mutating_operations(constraints, SPEC / "matchResources")


def _validate_binding(spec: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    policy = spec.get("policyName", "")
    if not policy:
        yield errors.required(SPEC / "policyName")
    else:
        yield from (errors.invalid(SPEC / "policyName", policy, message) for message in names.dns1123_subdomain(policy))
    if (param := spec.get("paramRef")) is not None:
        yield from _validate_param_ref(param, SPEC / "paramRef", kube)
    if (constraints := spec.get("matchResources")) is not None:
        yield from matching.validate_match_resources(constraints, SPEC / "matchResources", kube)


def _validate_param_ref(param: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    name, selector, action = param.get("name", ""), param.get("selector"), param.get("parameterNotFoundAction")
    exclusive = "name and selector are mutually exclusive"
    yield from (errors.invalid(path / "name", name, message) for message in names.path_segment(name))
    if name and selector is not None:
        yield errors.forbidden(path / "name", exclusive)
    if selector is not None:
        yield from structured_selectors.validate(selector, path / "selector", kube)
        if name:
            yield errors.forbidden(path / "selector", exclusive)
    if not name and selector is None:
        yield errors.required(path, "one of name or selector must be specified")
    if not action:
        yield errors.required(path / "parameterNotFoundAction")
    else:
        yield from enum_field(param, path, "parameterNotFoundAction", _NOT_FOUND_ACTIONS)


def _validate_actions(actions: list[str], path: FieldPath) -> Iterator[FieldError]:
    seen: set[str] = set()
    for index, action in enumerate(actions):
        if action not in _ACTIONS:
            yield errors.not_supported(path.index(index), action, _ACTIONS)
        if action in seen:
            yield errors.duplicate(path.index(index), action)
        seen.add(action)
    if "Deny" in actions and "Warn" in actions:
        detail = (
            "must not contain both Deny and Warn "
            "(repeating the same validation failure information in the API response and headers serves no purpose)"
        )
        yield errors.invalid(path, matching.typed_list("ValidationAction", actions), detail)
    if not actions:
        yield errors.required(path, "at least one validation action is required")
