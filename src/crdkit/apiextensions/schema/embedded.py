"""Normalization and validation of the apiVersion, kind and metadata of ``x-kubernetes-embedded-resource`` values."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from crdkit.apiextensions.schema.error_limits import limit_paths
from crdkit.apiextensions.schema.metadata import decode_metadata
from crdkit.apiextensions.schema.structural import TYPE_FIELDS, Structural
from crdkit.apiextensions.schema.traversal import NodeFilter
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.validation import names, objectmeta
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decode_errors import DecodeError

_STRING: Final = Structural(type="string")
_PLACEHOLDER_NAME: Final = "fakename"
"""Used during validation, because an embedded resource need not have a name."""


class CoercionError(ValueError):
    """The apiVersion, kind or metadata of an embedded resource has the wrong type."""

    def __init__(self, error: FieldError, kube: KubeVersion) -> None:
        super().__init__(error.text(kube))
        self.error = error


class EmbeddedResources:
    """Normalizes and validates the parts of an object that its schema marks ``x-kubernetes-embedded-resource``."""

    def __init__(self, schema: Structural, kube: KubeVersion) -> None:
        self._nodes = NodeFilter(schema, lambda node: node.embedded_resource, lambda node: node.contains_embedded)
        self._kube = kube

    def _find(self, value: Json, at: FieldPath) -> Iterator[tuple[JsonObject, FieldPath]]:
        return ((resource, path) for _, resource, path in self._nodes.find(value, at) if isinstance(resource, dict))

    def coerce(self, value: Json, at: FieldPath = ROOT, *, drop_invalid: bool = False) -> list[FieldPath]:
        """Normalize the metadata of each embedded resource in place, and return the paths of its unknown fields.

        A field of the wrong type, such as ``kind: 5``, raises `CoercionError`, or is dropped if ``drop_invalid`` is
        set. The ``metadata`` field itself is never dropped, even if it is not an object.
        """
        unknown: list[FieldPath] = []
        for resource, path in self._find(value, at):
            for field in TYPE_FIELDS:
                if not isinstance(resource.get(field, ""), str):
                    if not drop_invalid:
                        raise CoercionError(
                            errors.invalid(path / field, resource[field], "must be a string"), self._kube
                        )
                    del resource[field]
            if "metadata" in resource:
                unknown += self._coerce_metadata(resource, path / "metadata", drop_invalid=drop_invalid)
        return limit_paths(unknown)

    def _coerce_metadata(self, resource: JsonObject, at: FieldPath, *, drop_invalid: bool) -> list[FieldPath]:
        try:
            resource["metadata"], unknown = decode_metadata(resource["metadata"], self._kube, drop_invalid=drop_invalid)
        except DecodeError as error:
            if drop_invalid:
                return []
            raise CoercionError(errors.invalid(at, resource["metadata"], str(error)), self._kube) from error
        return [at.join(path) for path in unknown]

    def validate(self, value: Json, at: FieldPath = ROOT) -> Iterator[FieldError]:
        """Validate the apiVersion, kind and metadata of each embedded resource."""
        missing = "" if self._kube.has(Feature.SHORT_ERROR_DETAILS) else "must not be empty"
        for resource, path in self._find(value, at):
            yield from (errors.required(path / field, missing) for field in TYPE_FIELDS if field not in resource)
            for field in TYPE_FIELDS:
                if field in resource and (detail := _type_field_error(field, resource[field])):
                    yield errors.invalid(path / field, resource[field], detail)
            if "metadata" in resource:
                yield from self._validate_metadata(resource["metadata"], path / "metadata")

    def _validate_metadata(self, value: Json, at: FieldPath) -> list[FieldError]:
        try:
            metadata = {"name": _PLACEHOLDER_NAME, **decode_metadata(value, self._kube).value}
        except DecodeError as error:
            return [errors.invalid(at, value, str(error))]
        found = objectmeta.check_create(
            metadata, at, namespaced="namespace" in metadata, name_check=names.path_segment, kube=self._kube
        )
        return objectmeta.with_declared_errors(found, at, self._kube)


def _type_field_error(field: str, value: Json) -> str | None:
    if not isinstance(value, str):
        return "must be a string"
    if not value:
        return "must not be empty"
    if field == "apiVersion" and value.count("/") > 1:
        return f"unexpected GroupVersion string: {value}"
    if field == "kind" and (messages := names.dns1035_label(value.lower())):
        return f"may have mixed case, but should otherwise match: {','.join(messages)}"
    return None


def with_resource_fields(schema: Structural) -> Structural:
    """Return a resource's schema with apiVersion, kind and metadata added, since CRDs need not declare them."""
    metadata = schema.properties.get("metadata", Structural(type="object"))
    names = {"name": _STRING, "generateName": _STRING, **metadata.properties}
    metadata = replace(metadata, properties=names, preserve_unknown_fields=True)
    return replace(
        schema,
        properties={**dict.fromkeys(TYPE_FIELDS, _STRING), **schema.properties, "metadata": metadata},
        required=tuple(dict.fromkeys((*TYPE_FIELDS, *schema.required))),
    )
