"""Validation of affinity, tolerations and topology spread constraints."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.resources.builtin.checks import (
    DNS_LABEL,
    LABEL_SELECTOR,
    POSITIVE,
    QUALIFIED_NAME,
    between,
    one_of,
)
from crdkit.apiserver.resources.builtin.declarative import promoted
from crdkit.apiserver.resources.builtin.field_types.node_selectors import NODE_PREFERENCE, NODE_SELECTOR
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.builtin.rules import (
    Required,
    Scope,
    all_of,
    each,
    forbid,
    not_empty,
    repeated,
    reported_as,
    since,
    struct,
    unique,
)

_IN_SELECTOR: Final = "exists in both matchLabelKeys and labelSelector"


def _validate_operator(toleration: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    operator, value, path = toleration.get("operator", ""), toleration.get("value", ""), path / "operator"
    reworded = scope.kube.has(Feature.POD_ERROR_WORDING)
    if operator == "Exists":
        if value:
            yield errors.invalid(path, value, "value must be empty when `operator` is 'Exists'")
        return
    if "key" not in toleration:
        yield errors.invalid(
            path, operator, 'operator must be Exists when `key` is empty, which means "match all values and all keys"'
        )
    if operator not in ("", "Equal"):
        # The comparison operators are listed although their feature gate is off.
        comparisons = ("Lt", "Gt") if reworded and operator in ("Lt", "Gt") else ()
        yield errors.not_supported(path, operator, ("Equal", "Exists", *comparisons))
    else:
        yield from validate_taint_value(value, path, scope)


def validate_taint_value(value: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate the value of a taint or toleration, reporting all of its problems in one error."""
    if messages := names.label_value(value, scope.kube):
        yield errors.invalid(path, value, ";".join(messages))


def _validate_toleration_seconds(toleration: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if "tolerationSeconds" in toleration and (effect := toleration.get("effect", "")) != "NoExecute":
        yield errors.invalid(path / "effect", effect, "effect must be 'NoExecute' when `tolerationSeconds` is set")


def _selector_keys(term: JsonObject) -> list[str]:
    selector = term.get("labelSelector", {})
    return [*selector.get("matchLabels", ()), *(item["key"] for item in selector.get("matchExpressions", ()))]


def _validate_label_keys(term: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    yield from (_LABEL_KEYS if "labelSelector" in term else _NO_LABEL_KEYS)(term, path, scope)
    mismatched = set(term.get("mismatchLabelKeys", ()))
    for key, key_path in items(term, "matchLabelKeys", path):
        if key in mismatched:
            yield errors.invalid(key_path, key, "exists in both matchLabelKeys and mismatchLabelKeys")


def _validate_merged_keys(term: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    """Reject a label key that the client put in both ``matchLabelKeys`` and ``labelSelector``.

    ``term`` is a pod affinity term or topology spread constraint. The server copies a new Pod's matchLabelKeys into
    the selector before validation, so such a key is recognized by appearing in the selector twice.
    """
    positions = {key: index for index, key in enumerate(term.get("matchLabelKeys", ()))}
    for _, key in repeated(_selector_keys(term)):
        if key in positions:
            yield errors.invalid(path.index(positions[key]), key, _IN_SELECTOR)


def _validate_unmerged_keys(term: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    selected = set(_selector_keys(term))
    for key, key_path in items(term, "matchLabelKeys", path):
        if key in selected:
            yield errors.invalid(key_path, key, _IN_SELECTOR)


def _validate_min_domains(constraint: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if "minDomains" in constraint and (action := constraint["whenUnsatisfiable"]) != "DoNotSchedule":
        detail = f"can only use minDomains if whenUnsatisfiable=DoNotSchedule, not {action}"
        yield errors.invalid(path / "minDomains", constraint["minDomains"], detail)


def _validate_distinct_constraints(
    constraints: list[JsonObject], path: FieldPath, _scope: Scope
) -> Iterator[FieldError]:
    keys = [f"{{{item['topologyKey']}, {item['whenUnsatisfiable']}}}" for item in constraints]
    last = {key: index for index, key in enumerate(keys)}
    for index, key in enumerate(keys):
        if index != last[key]:
            yield errors.duplicate(path.index(index) / "{topologyKey, whenUnsatisfiable}", key)


_LABEL_KEYS: Final = struct(matchLabelKeys=each(QUALIFIED_NAME), mismatchLabelKeys=each(QUALIFIED_NAME))
_NO_LABEL_KEYS: Final = forbid(
    "matchLabelKeys", "mismatchLabelKeys", detail="must not be specified when labelSelector is not set"
)
_WEIGHT: Final = between(1, 100, "must be in the range 1-100")
_NODE_AFFINITY: Final = struct(
    requiredDuringSchedulingIgnoredDuringExecution=NODE_SELECTOR,
    preferredDuringSchedulingIgnoredDuringExecution=each(struct(weight=_WEIGHT, preference=NODE_PREFERENCE)),
)
_POD_TERM: Final = struct(
    _validate_label_keys,
    _validate_merged_keys,
    labelSelector=LABEL_SELECTOR,
    namespaceSelector=LABEL_SELECTOR,
    namespaces=reported_as("namespace", each(DNS_LABEL, indexed=False)),
    topologyKey=all_of(not_empty(detail="can not be empty"), QUALIFIED_NAME),
)
_POD_AFFINITY: Final = struct(
    requiredDuringSchedulingIgnoredDuringExecution=each(_POD_TERM),
    preferredDuringSchedulingIgnoredDuringExecution=each(struct(weight=_WEIGHT, podAffinityTerm=_POD_TERM)),
)
_SPREAD_CONSTRAINT: Final = struct(
    _validate_min_domains,
    _validate_label_keys,
    since(Feature.SPREAD_SELECTOR_MERGE, _validate_merged_keys, before=_validate_unmerged_keys),
    maxSkew=POSITIVE,
    topologyKey=Required(detail="can not be empty"),
    whenUnsatisfiable=one_of("DoNotSchedule", "ScheduleAnyway"),
    minDomains=POSITIVE,
    nodeAffinityPolicy=one_of("Honor", "Ignore"),
    nodeTaintsPolicy=one_of("Honor", "Ignore"),
    labelSelector=LABEL_SELECTOR,
)

AFFINITY: Final = struct(nodeAffinity=_NODE_AFFINITY, podAffinity=_POD_AFFINITY, podAntiAffinity=_POD_AFFINITY)
SPREAD_CONSTRAINTS: Final = all_of(each(_SPREAD_CONSTRAINT), _validate_distinct_constraints)
SCHEDULING_GATES: Final = all_of(each(struct(name=reported_as("", QUALIFIED_NAME))), unique("name", at_item=True))
PREEMPTION_POLICY: Final = not_empty(one_of("PreemptLowerPriority", "Never"))
TAINT_EFFECT: Final = one_of("NoSchedule", "PreferNoSchedule", "NoExecute")
TOLERATIONS: Final = each(
    struct(_validate_operator, _validate_toleration_seconds, key=promoted(QUALIFIED_NAME), effect=TAINT_EFFECT)
)
