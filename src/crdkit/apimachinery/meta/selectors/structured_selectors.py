"""Label selectors in their object form, with ``matchLabels`` and ``matchExpressions`` (meta/v1 LabelSelector)."""

from collections.abc import Iterator, Mapping
from itertools import repeat
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.version import KubeVersion

_FORMATS: Final = {"In": "{} in ({})", "NotIn": "{} notin ({})", "Exists": "{}", "DoesNotExist": "!{}"}


def validate(
    selector: JsonObject, path: FieldPath, kube: KubeVersion, *, allow_invalid_values: bool = False
) -> Iterator[FieldError]:
    """Yield the errors in a LabelSelector object. ``allow_invalid_values`` skips the syntax check of label values."""

    def validate_value(value: str, value_path: FieldPath) -> Iterator[FieldError]:
        if not allow_invalid_values:
            yield from (errors.invalid(value_path, value, message) for message in names.label_value(value, kube))

    for key, value in (selector.get("matchLabels") or {}).items():
        yield from (errors.invalid(path / "matchLabels", key, message) for message in names.label_key(key, kube))
        yield from validate_value(value, path / "matchLabels")
    for index, requirement in enumerate(selector.get("matchExpressions") or ()):
        item_path, key = (path / "matchExpressions").index(index), requirement["key"]
        yield from validate_operator(requirement, item_path)
        yield from (errors.invalid(item_path / "key", key, message) for message in names.label_key(key, kube))
        for position, value in enumerate(requirement.get("values") or ()):
            yield from validate_value(value, (item_path / "values").index(position))


def validate_operator(requirement: JsonObject, path: FieldPath) -> Iterator[FieldError]:
    """Check the operator of a ``matchExpressions`` item: In and NotIn need values, and the other two forbid them."""
    operator, values = requirement["operator"], requirement.get("values")
    if operator in ("In", "NotIn"):
        if not values:
            yield errors.required(path / "values", "must be specified when `operator` is 'In' or 'NotIn'")
    elif operator not in ("Exists", "DoesNotExist"):
        yield errors.invalid(path / "operator", operator, "not a valid selector operator")
    elif values:
        yield errors.forbidden(path / "values", "may not be specified when `operator` is 'Exists' or 'DoesNotExist'")


def matches(selector: JsonObject, labels: Mapping[str, str]) -> bool:
    """Return whether a valid selector matches a set of labels. An empty selector matches everything."""
    if (required := selector.get("matchLabels")) and not required.items() <= labels.items():
        return False
    return all(map(_requirement_matches, selector.get("matchExpressions") or (), repeat(labels)))


def to_string(selector: JsonObject) -> str:
    """Format a valid selector in query syntax, sorted by key: ``app=shop,tier in (a,b)``."""
    terms = [(key, f"{key}={value}") for key, value in (selector.get("matchLabels") or {}).items()]
    for requirement in selector.get("matchExpressions") or ():
        key, values = requirement["key"], ",".join(sorted(requirement.get("values") or ()))
        terms.append((key, _FORMATS.get(requirement["operator"], "<error>").format(key, values)))
    return ",".join(term for _, term in sorted(terms, key=lambda item: item[0]))


def _requirement_matches(requirement: JsonObject, labels: Mapping[str, str]) -> bool:
    key, operator = requirement["key"], str(requirement["operator"])
    if operator in ("Exists", "DoesNotExist"):
        return (key in labels) == (operator == "Exists")
    return (labels.get(key) in (requirement.get("values") or ())) == (operator == "In")
