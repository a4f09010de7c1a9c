"""Turns the selectors of a request into the requirements that authorizers see.

A selector only narrows a request, so an authorizer may safely be told less: what cannot be expressed is left out.
"""

from contextlib import suppress
from typing import Final

from crdkit.apimachinery.meta.selectors import field_selectors, label_selectors
from crdkit.apimachinery.meta.selectors.label_selectors import SelectorError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_turned_off
from crdkit.apiserver.auth.attributes import RequestAttributes

_OPERATORS: Final = {
    **dict.fromkeys(("=", "==", "in"), "In"),
    **dict.fromkeys(("!=", "notin"), "NotIn"),
    "exists": "Exists",
    "!": "DoesNotExist",
}


def requirements(request: RequestAttributes, kube: KubeVersion) -> dict[str, list[JsonObject]]:
    """Return the requirements of ``fieldSelector`` and ``labelSelector``, as a SubjectAccessReview has them."""
    found: dict[str, list[JsonObject]] = {"fieldSelector": [], "labelSelector": []}
    if is_turned_off("AuthorizeWithSelectors", kube):
        return found
    with suppress(SelectorError):
        terms = field_selectors.parse(request.field_selector).terms
        found["fieldSelector"] = [_to_json(term.requirement) for term in terms]
    with suppress(SelectorError):
        parsed = sorted(label_selectors.parse(request.label_selector, kube).requirements, key=lambda item: item.key)
        found["labelSelector"] = [_to_json(item) for item in parsed if item.operator in _OPERATORS]
    return found


def field_selector_text(selector: JsonObject) -> str:
    """Return the ``fieldSelector`` of a SubjectAccessReview as a query would have it."""
    terms = [
        item["key"] + ("=" if item["operator"] == "In" else "!=") + _escape(item["values"][0])
        for item in selector.get("requirements", ())
        if item["operator"] in ("In", "NotIn") and len(item.get("values", ())) == 1 and _is_plain(item["key"])
    ]
    return selector.get("rawSelector") or ",".join(terms)


def label_selector_text(selector: JsonObject) -> str:
    """Return the ``labelSelector`` of a SubjectAccessReview as a query would have it."""
    forms = {"In": "{} in ({})", "NotIn": "{} notin ({})", "Exists": "{}", "DoesNotExist": "!{}"}
    terms = [
        forms[item["operator"]].format(item["key"], ",".join(item.get("values", ())))
        for item in selector.get("requirements", ())
        if item["operator"] in forms and all(map(_is_plain, (item["key"], *item.get("values", ()))))
    ]
    return selector.get("rawSelector") or ",".join(terms)


def _is_plain(text: str) -> bool:
    return set(text).isdisjoint("\\,=!()<> ")


def _escape(value: str) -> str:
    return value.translate({ord(character): f"\\{character}" for character in "\\,="})


def _to_json(requirement: label_selectors.Requirement) -> JsonObject:
    values = {"values": sorted(requirement.values)} if requirement.values else {}
    return {"key": requirement.key, "operator": _OPERATORS[requirement.operator], **values}
