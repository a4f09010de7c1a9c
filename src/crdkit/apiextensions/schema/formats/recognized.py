"""Lists the values of a schema's ``format`` keyword that kube-apiserver enforces. It ignores all others."""

from functools import partial
from typing import Final

from crdkit.apiextensions.schema.formats import addresses, strings
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.validation.urls import host_checks
from crdkit.apimachinery.meta.version import KubeVersion

NUMBER_FORMATS: Final = {"integer": ("int32", "int64"), "number": ("float", "double")}


def string_format(name: str, kube: KubeVersion) -> strings.Predicate | None:
    """Return a function that tests strings against an OpenAPI format, such as ``date-time``.

    Returns None if this Kubernetes version does not know the format. Dashes in ``name`` are ignored.
    """
    name = name.replace("-", "")
    if name in ("k8sshortname", "k8slongname") and not kube.has(Feature.NAME_FORMATS):
        return None
    if name == "mac" and kube.has(Feature.PLAIN_MAC_ADDRESSES):
        return addresses.is_mac_with_optional_separators
    if name == "uri":
        return partial(addresses.is_request_uri, checks=host_checks(kube))
    return strings.FORMATS.get(name)


def is_recognized(name: str, type_: str, kube: KubeVersion) -> bool:
    """Return whether kube-apiserver knows the format ``name`` for a schema type. An empty type counts as string."""
    if type_ in ("", "string"):
        return string_format(name, kube) is not None
    return name in NUMBER_FORMATS.get(type_, ())
