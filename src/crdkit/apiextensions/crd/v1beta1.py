"""Converts CRDs from apiextensions.k8s.io/v1beta1 to v1, because kube-apiserver stores them in etcd as v1beta1."""

from typing import Final

from crdkit.apimachinery.meta.types import JsonObject

API_VERSION: Final = "apiextensions.k8s.io/v1beta1"
_V1: Final = "apiextensions.k8s.io/v1"
_SHARED: Final = (
    ("validation", "schema"),
    ("subresources", "subresources"),
    ("additionalPrinterColumns", "additionalPrinterColumns"),
    ("selectableFields", "selectableFields"),
)
"""The top-level spec fields that apply to all versions, each with its name within a version."""


def to_v1(crd: JsonObject) -> JsonObject:
    """Convert a stored v1beta1 CRD to v1. The result shares unchanged parts with the argument."""
    spec = crd["spec"]
    shared = {version_field: spec[name] for name, version_field in _SHARED if spec.get(name)}
    versions = spec.get("versions") or [{"name": spec.get("version", ""), "served": True, "storage": True}]
    new_spec: JsonObject = {
        "group": spec.get("group"),
        "names": spec.get("names"),
        "scope": spec.get("scope") or "Namespaced",
        "versions": [_version({**version, **shared}) for version in versions],
        "conversion": _conversion(spec.get("conversion") or {"strategy": "None"}),
    }
    if spec.get("preserveUnknownFields") is not False:  # The v1beta1 default is true.
        new_spec["preserveUnknownFields"] = True
    return {**crd, "apiVersion": _V1, "spec": new_spec}


def _version(version: JsonObject) -> JsonObject:
    columns = version.get("additionalPrinterColumns")
    return {**version, "additionalPrinterColumns": [_column(column) for column in columns]} if columns else version


def _column(column: JsonObject) -> JsonObject:
    return {("jsonPath" if name == "JSONPath" else name): value for name, value in column.items()}


def _conversion(conversion: JsonObject) -> JsonObject:
    strategy = conversion.get("strategy")
    client, versions = conversion.get("webhookClientConfig"), conversion.get("conversionReviewVersions")
    if strategy == "Webhook" and not versions:
        versions = ["v1beta1"]
    if not client and not versions:
        return {"strategy": strategy}
    webhook = {"clientConfig": client} if client else {}
    return {"strategy": strategy, "webhook": {**webhook, "conversionReviewVersions": versions}}
