"""Implements the /scale subresource of custom resources, which reads and sets their replica count."""

from collections.abc import Sequence
from typing import Final, override

from crdkit.apiextensions.crd.model import CRD, Scale
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.errors import ConversionFailed
from crdkit.apimachinery.meta.status import bad_request, internal_error, unknown
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decode_errors import DecodeError, converter_message
from crdkit.apimachinery.scheme.decoding import decode, normalize
from crdkit.apimachinery.scheme.kinds import is_registered
from crdkit.apiserver.managedfields import type_converter
from crdkit.apiserver.managedfields.manager import FieldManager
from crdkit.apiserver.managedfields.scale import ScaleFieldManager
from crdkit.apiserver.managedfields.typed.schema import Type
from crdkit.apiserver.registry.encoding import bodies
from crdkit.apiserver.registry.encoding.codec import Codec, ObjectDecodeError, apply_field_validation, type_of
from crdkit.apiserver.registry.metadata import with_null_creation_timestamp
from crdkit.apiserver.registry.options import IGNORE, WriteOptions
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.registry.scale import ScaleEndpoint
from crdkit.apiserver.registry.strategy import Strategy
from crdkit.apiserver.resources.custom import scale_fields
from crdkit.apiserver.storage.types import Entry

_UNSET_REPLICAS: Final = -(1 << 31)
"""Marks a missing replicas field in the Scale that an update starts from."""


class CustomScaleEndpoint(ScaleEndpoint):
    """The /scale subresource of a custom resource, backed by the paths in its CRD, such as specReplicasPath."""

    def __init__(self, resource: Resource, strategy: Strategy, crd: CRD, paths: Scale) -> None:
        replica_paths = {
            version.api_version: version.scale.spec_path if version.scale else None for version in crd.versions
        }
        super().__init__(resource, _ScaleCodec(crd.kube), strategy, replica_paths)
        self._paths = paths

    @override
    def read_scale(self, obj: JsonObject) -> tuple[int, int, str]:
        try:
            return (
                scale_fields.get_int(obj, self._paths.spec_path) or 0,
                scale_fields.get_int(obj, self._paths.status_path) or 0,
                scale_fields.get_selector(obj, self._paths),
            )
        except scale_fields.AccessError as error:
            raise unknown(str(error)) from error

    @override
    def with_replicas(self, old: JsonObject, replicas: int) -> JsonObject:
        if replicas == _UNSET_REPLICAS:
            raise bad_request(f'the spec replicas field "{self._paths.spec_path}" cannot be empty')
        try:
            return scale_fields.with_value(old, self._paths.spec_path, replicas)
        except scale_fields.AccessError as error:
            raise unknown(str(error)) from error

    @override
    def view_for_update(self, old: JsonObject) -> JsonObject:
        scale = super().view_for_update(old)
        if scale_fields.get_int(old, self._paths.spec_path) is None:
            scale["spec"]["replicas"] = _UNSET_REPLICAS
        return scale

    @override
    async def read(self, entry: Entry, revision: int | None = None) -> JsonObject:
        obj = await self.resource.read(entry, revision)
        scale = self.view(obj)
        if scale_fields.get_int(obj, self._paths.spec_path) is None:
            raise internal_error(f'the spec replicas field "{self._paths.spec_path}" does not exist')
        return scale


class _ScaleCodec(Codec):
    """Decodes the autoscaling/v1 Scale objects that clients send to a custom resource's /scale.

    Built-in kinds use a different codec, because kube-apiserver's errors and JSON key order differ between the two.
    For example, the field types of a custom resource's Scale are not checked right after an admission patch.
    """

    kind = "Scale"
    api_version = "autoscaling/v1"
    go_type = "v1.Scale"
    type_name = "autoscaling.v1.Scale"

    def __init__(self, kube: KubeVersion) -> None:
        self._kube = kube

    @override
    def decode(self, request: Request, options: WriteOptions) -> JsonObject:
        # Every failure gets the same message, because kube-apiserver fails while it describes the real error.
        scheme = self._kube.scheme_names.custom_resource
        message = f'no kind is registered for the type v1.Scale in scheme "{scheme}"'
        try:
            body = bodies.parse_object(request, self._kube, strict=options.field_validation != IGNORE)
            strict_errors = self._decode_in_place(body.value, body.duplicates)
        except (bodies.BodyError, ObjectDecodeError) as error:
            raise bad_request(message) from error
        if apply_field_validation(strict_errors, request, options):
            raise bad_request(message)
        return body.value

    @override
    def decode_object(self, obj: JsonObject, *, converted: bool = False) -> list[str]:
        return self._decode_in_place(obj, (), converted=converted)

    def _decode_in_place(self, obj: JsonObject, duplicates: Sequence[str], *, converted: bool = False) -> list[str]:
        kind, api_version = type_of(obj)
        kind, api_version = kind or self.kind, api_version or self.api_version
        if (kind, api_version) != (self.kind, self.api_version):
            raise ObjectDecodeError(bodies.not_registered(kind, api_version, "k8s.io/client-go/scale/util.go:146"))
        try:
            decoded = decode(self.type_name, obj, kube=self._kube, duplicates=duplicates, converted=converted)
        except DecodeError as error:
            raise ObjectDecodeError(str(error)) from error
        obj.clear()
        obj.update(decoded.value)
        return decoded.strict_errors

    @override
    def create_field_manager(self) -> FieldManager:
        return ScaleFieldManager(self._kube)

    @override
    def merge_type(self, api_version: str) -> Type | None:
        return type_converter.from_builtin(f"io.k8s.api.{self.type_name}", self._kube)

    @override
    def to_external(self, obj: JsonObject) -> JsonObject:
        scale = normalize(self.type_name, {**obj, "kind": self.kind, "apiVersion": self.api_version}, kube=self._kube)
        scale = with_null_creation_timestamp(scale, self._kube)
        return scale if obj.get("kind") and obj.get("apiVersion") else _sort_keys(scale)

    @override
    def default_mutated(self, obj: JsonObject, *, converted: bool = False) -> JsonObject:
        if not type_of(obj)[0]:
            raise ObjectDecodeError(bodies.missing_kind(json.encode(dict(sorted(obj.items())))))
        return _sort_keys(obj)

    @override
    def convert_mutated(self, obj: JsonObject) -> JsonObject:
        kind, api_version = obj["kind"], obj.get("apiVersion") or ""
        if (kind, api_version) != (self.kind, self.api_version):
            raise ConversionFailed(self._wrong_kind_message(kind, api_version))
        try:
            return self.to_external(decode(self.type_name, obj, kube=self._kube, converted=True).value)
        except DecodeError as error:
            message = f"unable to convert unstructured object to {api_version}, Kind={kind}: {converter_message(error)}"
            raise ConversionFailed(message) from error

    def _wrong_kind_message(self, kind: str, api_version: str) -> str:
        if not api_version:
            return "Object 'apiVersion' is missing in 'unstructured object has no version'"
        if is_registered(api_version, kind, self._kube):
            return f"converting ({api_version.rpartition('/')[2]}.{kind}) to (v1.Scale): unknown conversion"
        return bodies.not_registered(kind, api_version, self._kube.scheme_names.client)


def _sort_keys(obj: JsonObject) -> JsonObject:
    result: JsonObject = json.decode(json.encode(obj, sort=True))
    return result
