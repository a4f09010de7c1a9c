"""Validation of environment variables and of references to the downward API."""

import re
from collections.abc import Iterator, Sequence
from functools import partial
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.resources.builtin.checks import (
    CONFIG_KEY,
    DNS_LABEL,
    DNS_SUBDOMAIN,
    QUALIFIED_NAME,
    invalid_if,
    string_format,
)
from crdkit.apiserver.resources.builtin.field_types.resource_lists import COMPUTE_RESOURCES
from crdkit.apiserver.resources.builtin.rules import Always, Check, Required, Scope, all_of, each, not_empty, struct
from crdkit.apiserver.resources.core.pod.validation.common import NO_BACKSTEPS, PodScope

_IDENTITY: Final = ("metadata.name", "metadata.namespace", "metadata.uid")
_MAPS: Final = ("metadata.annotations", "metadata.labels")
_ENV_FIELDS: Final = (
    *_IDENTITY, "spec.nodeName", "spec.serviceAccountName",
    "status.hostIP", "status.hostIPs", "status.podIP", "status.podIPs",
)  # fmt: skip
_KNOWN_FIELDS: Final = frozenset((*_MAPS, *_ENV_FIELDS, "spec.restartPolicy", "spec.schedulerName", "status.phase"))
_RESOURCES: Final = sorted(f"{section}.{name}" for section in ("limits", "requests") for name in COMPUTE_RESOURCES)
_BYTE_DIVISORS: Final = ("1", "1k", "1M", "1G", "1T", "1P", "1E", "1Ki", "1Mi", "1Gi", "1Ti", "1Pi", "1Ei")
_SEVERAL_SOURCES: Final = "may not have more than one field specified at a time"


def _validate_field_ref(
    supported: Sequence[str], ref: JsonObject, path: FieldPath, scope: Scope
) -> Iterator[FieldError]:
    label = "spec.nodeName" if ref["fieldPath"] == "spec.host" else ref["fieldPath"]
    base, bracket, key = label.removesuffix("']").partition("['")
    subscripted = base and bracket and label.endswith("']")

    def unknown_label(detail: str) -> FieldError:
        return errors.invalid(path / "fieldPath", ref["fieldPath"], f"error converting fieldPath: {detail}")

    if not label:
        yield errors.required(path / "fieldPath")
    elif ref["apiVersion"] != "v1":
        yield unknown_label(f"unsupported pod version: {ref['apiVersion']}")
    elif subscripted and base in _MAPS:
        yield from QUALIFIED_NAME(key.lower() if base == "metadata.annotations" else key, path, scope)
    elif label not in _KNOWN_FIELDS:
        yield unknown_label(f"field label {'does not support subscript' if subscripted else 'not supported'}: {label}")
    elif label not in supported:
        yield errors.not_supported(path / "fieldPath", label, supported)


def validate_resource_ref(ref: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    """Validate the resource and divisor of a ResourceFieldSelector."""
    resource = ref["resource"]
    huge_pages = resource.startswith(("limits.hugepages-", "requests.hugepages-"))
    noun = "hugepages" if huge_pages else resource.partition(".")[2].replace("ephemeral-", "local ephemeral ")
    divisors, separator = (("1m", "1"), " and ") if noun == "cpu" else (_BYTE_DIVISORS, ", ")
    if not resource:
        yield errors.required(path / "resource")
    elif resource not in _RESOURCES and not huge_pages:
        yield errors.not_supported(path / "resource", resource, _RESOURCES)
    elif ref["divisor"] not in ("0", *divisors):
        detail = f"only divisor's values {separator.join(divisors)} are supported with the {noun} resource"
        yield errors.invalid(path / "divisor", resource, detail)


def _validate_one_source(variable: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if (sources := variable.get("valueFrom")) is None:
        return
    if not sources:
        last = ", `secretKeyRef` or `fileKeyRef`" if scope.kube.has(Feature.ENV_FILES) else " or `secretKeyRef`"
        detail = f"must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`{last}"
        yield errors.invalid(path / "valueFrom", "", detail)
    elif "value" in variable:
        yield errors.invalid(path / "valueFrom", "", "may not be specified when `value` is not empty")
    elif len(sources) > 1:
        yield errors.invalid(path / "valueFrom", "", _SEVERAL_SOURCES)


def _validate_one_object(source: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if (count := len(source.keys() - {"prefix"})) != 1:
        yield errors.invalid(
            path, "", _SEVERAL_SOURCES if count else "must specify one of: `configMapRef` or `secretRef`"
        )


def _validate_file_volume(name: str, path: FieldPath, scope: PodScope) -> Iterator[FieldError]:
    if name not in scope.volumes:
        yield errors.not_found(path, name)
    elif "emptyDir" not in scope.volumes[name]:
        yield errors.invalid(path, name, "referenced volume must be of type emptyDir")


def _name_prefix(name: str) -> list[str]:
    """Return the reasons why a ConfigMap or Secret name in ``envFrom`` is invalid.

    kube-apiserver validates it as a name prefix, so a trailing dash, as in ``config-``, is accepted.
    """
    return names.dns1123_subdomain(f"{name[:-2]}a" if name[1:].endswith("-") else name)


_NAME: Final = invalid_if(
    re.compile("[^ -<>-~]").search,
    "a valid environment variable name must consist only of printable ASCII characters other than '='",
)
_KEY_REF: Final = struct(name=Always(DNS_SUBDOMAIN), key=Required(CONFIG_KEY))
_OBJECT_REF: Final = struct(name=Required(string_format(_name_prefix)))
_VALUE_FROM: Final = struct(
    fieldRef=partial(_validate_field_ref, _ENV_FIELDS),
    resourceFieldRef=validate_resource_ref,
    configMapKeyRef=_KEY_REF,
    secretKeyRef=_KEY_REF,
    fileKeyRef=struct(
        key=Required(_NAME), volumeName=Always(not_empty(DNS_LABEL), _validate_file_volume), path=Required(NO_BACKSTEPS)
    ),
)

VOLUME_FIELD_REF: Final[Check] = partial(_validate_field_ref, (*_MAPS, *_IDENTITY))
ENV: Final = each(struct(_validate_one_source, name=Required(_NAME), valueFrom=_VALUE_FROM))
ENV_FROM: Final = all_of(
    each(struct(prefix=_NAME, configMapRef=_OBJECT_REF, secretRef=_OBJECT_REF)),
    each(_validate_one_object, indexed=False),
)
