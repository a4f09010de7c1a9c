"""Validation of node selectors, which pods and persistent volumes use for node affinity."""

from collections.abc import Iterator, Mapping
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError, field_warning
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.selectors import structured_selectors
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.builtin.checks import DNS_SUBDOMAIN, LABEL_VALUE, QUALIFIED_NAME
from crdkit.apiserver.resources.builtin.rules import Required, Scope, each, struct

_DEPRECATED_LABELS: Final = {
    "beta.kubernetes.io/arch": 'deprecated since v1.14; use "kubernetes.io/arch" instead',
    "beta.kubernetes.io/os": 'deprecated since v1.14; use "kubernetes.io/os" instead',
    "beta.kubernetes.io/instance-type": 'deprecated since v1.17; use "node.kubernetes.io/instance-type" instead',
    "failure-domain.beta.kubernetes.io/region": 'deprecated since v1.17; use "topology.kubernetes.io/region" instead',
    "failure-domain.beta.kubernetes.io/zone": 'deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
}


def deprecated_labels(kube: KubeVersion) -> Mapping[str, str]:
    """Return the warning for each deprecated node label."""
    advice = 'use "node-role.kubernetes.io/control-plane" instead'
    if kube.has(Feature.MASTER_LABEL_WARNING):
        advice = f"deprecated since v1.20; {advice}"
    return _DEPRECATED_LABELS | {"node-role.kubernetes.io/master": advice}


def _validate_label_requirement(requirement: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if requirement["operator"] not in ("Gt", "Lt"):
        yield from structured_selectors.validate_operator(requirement, path)
    elif len(requirement.get("values", ())) != 1:
        yield errors.required(path / "values", "must be specified single value when `operator` is 'Lt' or 'Gt'")
    yield from QUALIFIED_NAME(requirement["key"], path / "key", scope)


def _validate_field_requirement(requirement: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    values = requirement.get("values", ())
    if requirement["operator"] not in ("In", "NotIn"):
        yield errors.invalid(path / "operator", requirement["operator"], "not a valid selector operator")
    elif len(values) != 1:
        detail = "must be only one value when `operator` is 'In' or 'NotIn' for node field selector"
        yield errors.required(path / "values", detail)
    if requirement["key"] != "metadata.name":
        yield errors.invalid(path / "key", requirement["key"], "not a valid field selector key")
    else:
        yield from each(DNS_SUBDOMAIN)(values, path / "values", scope)


def term_warnings(term: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[str]:
    """Warn about deprecated labels and invalid label values in a NodeSelectorTerm."""
    for index, requirement in enumerate(term.get("matchExpressions", ())):
        item_path, key = (path / "matchExpressions").index(index), requirement["key"]
        if advice := deprecated_labels(kube).get(key):
            yield field_warning(item_path / "key", f"{key} is {advice}")
        for position, value in enumerate(requirement.get("values", ())):
            for message in names.label_value(value, kube):
                yield field_warning((item_path / "values").index(position), f"{value} is invalid, {message}")


_REQUIRED_TERM: Final = struct(
    matchExpressions=each(_validate_label_requirement, struct(values=each(LABEL_VALUE))),
    matchFields=each(_validate_field_requirement),
)
NODE_SELECTOR: Final = struct(
    nodeSelectorTerms=Required(each(_REQUIRED_TERM), detail="must have at least one node selector term")
)
NODE_PREFERENCE: Final = struct(
    matchExpressions=each(_validate_label_requirement), matchFields=each(_validate_field_requirement)
)
"""The check of a preferred NodeSelectorTerm, whose values need not be valid label values."""
