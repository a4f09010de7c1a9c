"""Validation of node selectors, which pods and persistent volumes use for node affinity."""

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

DEPRECATED_LABELS: Final = {
    "beta.kubernetes.io/arch": 'deprecated since v1.14; use "kubernetes.io/arch" instead',
    "beta.kubernetes.io/os": 'deprecated since v1.14; use "kubernetes.io/os" instead',
    "beta.kubernetes.io/instance-type": 'deprecated since v1.17; use "node.kubernetes.io/instance-type" instead',
    "failure-domain.beta.kubernetes.io/region": 'deprecated since v1.17; use "topology.kubernetes.io/region" instead',
    "failure-domain.beta.kubernetes.io/zone": 'deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
    "node-role.kubernetes.io/master": 'use "node-role.kubernetes.io/control-plane" instead',
}
"""The warning for each deprecated node label."""


def validate_node_selector(selector: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate a NodeSelector."""
    terms, path = selector.get("nodeSelectorTerms") or (), path / "nodeSelectorTerms"
    if not terms:
        yield errors.required(path, "must have at least one node selector term")
    for index, term in enumerate(terms):
        yield from validate_node_selector_term(term, path.index(index), kube)


def validate_node_selector_term(
    term: JsonObject, path: FieldPath, kube: KubeVersion, *, allow_invalid_values: bool = False
) -> Iterator[FieldError]:
    """Validate a NodeSelectorTerm. ``allow_invalid_values`` skips checking that its values are valid label values."""
    for index, requirement in enumerate(term.get("matchExpressions", ())):
        item_path, key, values = (
            (path / "matchExpressions").index(index),
            requirement["key"],
            requirement.get("values", ()),
        )
        if requirement["operator"] not in ("Gt", "Lt"):
            yield from structured_selectors.validate_operator(requirement, item_path)
        elif len(values) != 1:
            yield errors.required(
                item_path / "values", "must be specified single value when `operator` is 'Lt' or 'Gt'"
            )
        for message in names.label_key(key, kube):
            yield errors.invalid(item_path / "key", key, message)
        for position, value in enumerate(() if allow_invalid_values else values):
            for message in names.label_value(value, kube):
                yield errors.invalid((item_path / "values").index(position), value, message)
    for index, requirement in enumerate(term.get("matchFields", ())):
        yield from _validate_field_requirement(requirement, (path / "matchFields").index(index))


def _validate_field_requirement(requirement: JsonObject, path: FieldPath) -> Iterator[FieldError]:
    values = requirement.get("values", ())
    if requirement["operator"] not in ("In", "NotIn"):
        yield errors.invalid(path / "operator", requirement["operator"], "not a valid selector operator")
    elif len(values) != 1:
        detail = "must be only one value when `operator` is 'In' or 'NotIn' for node field selector"
        yield errors.required(path / "values", detail)
    if requirement["key"] != "metadata.name":
        yield errors.invalid(path / "key", requirement["key"], "not a valid field selector key")
        return
    for index, value in enumerate(values):
        for message in names.dns1123_subdomain(value):
            yield errors.invalid((path / "values").index(index), value, message)


def term_warnings(term: JsonObject, path: FieldPath, kube: KubeVersion) -> Iterator[str]:
    """Warn about deprecated labels and invalid label values in a NodeSelectorTerm."""
    for index, requirement in enumerate(term.get("matchExpressions", ())):
        item_path, key = (path / "matchExpressions").index(index), requirement["key"]
        if key in DEPRECATED_LABELS:
            yield f"{item_path}.key: {key} is {DEPRECATED_LABELS[key]}"
        for position, value in enumerate(requirement.get("values", ())):
            for message in names.label_value(value, kube):
                yield f"{item_path}.values[{position}]: {value} is invalid, {message}"
