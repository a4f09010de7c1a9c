"""Decodes request bodies of built-in kinds: checks field types, drops unknown fields and applies defaults."""

from collections.abc import Callable, Sequence
from functools import partial
from typing import Final, override

from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decode_errors import DecodeError
from crdkit.apimachinery.scheme.decoding import Decoded, decode, normalize
from crdkit.apimachinery.scheme.kinds import BuiltinKind, is_registered, is_removed
from crdkit.apimachinery.scheme.sent_values import SentValues, as_sent
from crdkit.apiserver.managedfields import kinds as field_managers
from crdkit.apiserver.managedfields import type_converter
from crdkit.apiserver.managedfields.manager import FieldManager
from crdkit.apiserver.managedfields.typed.schema import Type
from crdkit.apiserver.managedfields.versions import Versions
from crdkit.apiserver.registry.encoding import bodies
from crdkit.apiserver.registry.encoding.codec import Codec, ObjectDecodeError, type_of
from crdkit.apiserver.registry.options import IGNORE, WriteOptions
from crdkit.apiserver.registry.request import Request

_OLDER_BODIES: Final = {("policy/v1beta1", "Eviction")}
"""The only kind of which kube-apiserver accepts another version in a create or an update. fabric8 sends it."""


def internal_package(group: str) -> str:
    """Return the name of kube-apiserver's Go package for an API group, such as ``core`` or ``rbac``.

    Some error messages include it in type names such as ``core.Pod``.
    """
    return "core" if group in ("", "events.k8s.io") else group.partition(".")[0]


def _with_atomic_lists(type_: Type | None, value: Json, sent: Json) -> Json:
    """Return ``value`` with each atomic list as it was ``sent``. In those, even an empty field counts as a change."""
    if value is sent:
        return value
    if type_ and type_.map and type(value) is dict:
        return {key: _with_atomic_lists(type_.map.fields.get(key), value[key], sent.get(key)) for key in value}
    if type_ and type_.list and type(value) is list:
        return sent if type_.list.atomic else list(map(partial(_with_atomic_lists, type_.list.items), value, sent))
    return value


def _is_forbidden_even_if_empty(path: FieldPath) -> bool:
    """Return whether validation rejects a field even as ``[]`` or ``{}``, so that decoding must keep it."""
    match tuple(path):
        case (*_, "ephemeralContainers", _, "ports" | "resizePolicy" | "restartPolicyRules"):
            return True
        case (*_, "ephemeralContainers", _, "resources", _) | (*_, "spec", "resources", "claims"):
            return True
        case ("spec", "devices", _, "attributes", _, "ints" | "bools" | "strings" | "versions"):
            return True
    return False


class BuiltinCodec(Codec):
    """Decodes and defaults the objects that clients send to one built-in resource or subresource.

    It also sets up the tracking of managedFields, which needs two arguments. ``reset_fields`` are the fields that a
    writer does not come to own, such as ``spec`` in a write to /status. ``versions`` converts objects to the API
    versions that other field managers used.
    """

    def __init__(
        self,
        kind: BuiltinKind,
        kube: KubeVersion,
        subresource: str = "",
        reset_fields: Sequence[str] = (),
        set_defaults: Callable[[JsonObject], None] = lambda _: None,
        versions: Versions | None = None,
        keeps_empty_values: Callable[[JsonObject], bool] = lambda _: False,
    ) -> None:
        self.kind, self.api_version, self.type_name = kind.kind, kind.api_version, kind.type_name
        self.go_type = f"{internal_package(kind.group)}.{kind.kind}"
        self.kube = kube
        self._builtin_kind = kind
        self._subresource = subresource
        self._reset_fields = reset_fields
        self._set_defaults = set_defaults
        self._versions = versions
        self._keeps_empty_values = keeps_empty_values

    @override
    def decode(self, request: Request, options: WriteOptions) -> JsonObject:
        strict = options.field_validation != IGNORE and request.content_type != bodies.PROTOBUF
        try:
            body = bodies.parse_object(request, self.kube, strict=strict, default_type=(self.kind, self.api_version))
        except bodies.BodyError as error:
            raise bodies.status_error(error, request, self.kind) from error
        if body.kind != self.kind or not (body.api_version == self.api_version or self.has_version(body.api_version)):
            raise self.body_error(body, self.wrong_kind_message(body.kind, body.api_version))
        try:
            obj, decoded = self._decode_and_default(body.value, body.duplicates)
        except ObjectDecodeError as error:
            raise self.body_error(body, str(error)) from error
        if body.api_version != self.api_version and (body.api_version, body.kind) not in _OLDER_BODIES:
            raise bodies.wrong_version(body.api_version, self.api_version)
        if request.content_type != bodies.PROTOBUF:
            self.report_strict_errors(decoded.strict_errors, body, request, options)
        request.sent_values = decoded.sent_values
        return obj

    @override
    def decode_object(self, obj: JsonObject, *, converted: bool = False) -> list[str]:
        decoded = self._decode_in_place(obj, converted=converted)
        return decoded.converter_errors if converted else decoded.strict_errors

    @override
    def decode_patched(self, obj: JsonObject, request: Request, *, converted: bool) -> list[str]:
        decoded = self._decode_in_place(obj, converted=converted)
        request.sent_values = decoded.sent_values
        return decoded.converter_errors if converted else decoded.strict_errors

    def _decode_in_place(self, obj: JsonObject, *, converted: bool) -> Decoded:
        kind, api_version = type_of(obj)
        kind, api_version = kind or self.kind, api_version or self.api_version
        # A patch may name a removed version. That has other fields and defaults, but the same status.
        has_same_fields = self._subresource == "status" and is_removed(api_version, kind)
        if kind != self.kind or not (api_version == self.api_version or has_same_fields):
            raise ObjectDecodeError(self.wrong_kind_message(kind, api_version))
        result, decoded = self._decode_and_default(obj, (), converted=converted)
        obj.clear()
        obj.update(result)
        return decoded

    @override
    def create_field_manager(self) -> FieldManager:
        empty = normalize(self.type_name, {}, kube=self.kube)
        return field_managers.builtin(
            self._builtin_kind,
            self.kube,
            subresource=self._subresource,
            reset=self._reset_fields,
            empty=empty,
            versions=self._versions,
        )

    @override
    def merge_type(self, api_version: str) -> Type | None:
        return type_converter.from_builtin(self._builtin_kind.openapi_name, self.kube)

    @override
    def to_external(self, obj: JsonObject) -> JsonObject:
        if self._keeps_empty_values(obj):
            obj = decode(self.type_name, obj, kube=self.kube).value
        return obj

    @override
    def to_tracked(self, obj: JsonObject, sent: SentValues | None) -> JsonObject:
        external = self.to_external(obj)
        if sent:
            if any(map(_is_forbidden_even_if_empty, sent)):  # Only validation sees these.
                external = decode(self.type_name, obj, kube=self.kube).value
            obj = as_sent(obj, sent)
        return obj if external is obj else _with_atomic_lists(self.merge_type(self.api_version), external, obj)

    def decode_fields(self, value: JsonObject, duplicates: Sequence[str], *, converted: bool) -> Decoded:
        """Check a parsed object's field types and drop its unknown fields. Raises `DecodeError` for a wrong type.

        ``duplicates`` holds messages from the JSON parser, such as ``duplicate field "spec"``. The result lists them
        along with the unknown fields, for ``fieldValidation`` to report. ``converted`` is as in `decode_object`.
        """
        return decode(self.type_name, value, kube=self.kube, duplicates=duplicates, converted=converted)

    def has_version(self, api_version: str) -> bool:
        """Return whether the kind that this codec decodes also exists in ``api_version``."""
        return is_registered(api_version, self.kind, self.kube)

    def wrong_kind_message(self, kind: str, api_version: str) -> str:
        """Return the error message for a request body whose kind or apiVersion is not the one that the URL expects."""
        if is_registered(api_version, kind, self.kube):
            return f"converting ({api_version.rpartition('/')[2]}.{kind}) to ({self.go_type}): unknown conversion"
        return bodies.not_registered(kind, api_version, self.kube.scheme_names.builtin)

    def _decode_and_default(
        self, value: JsonObject, duplicates: Sequence[str], *, converted: bool = False
    ) -> tuple[JsonObject, Decoded]:
        try:
            decoded = self.decode_fields(value, duplicates, converted=converted)
        except DecodeError as error:
            raise ObjectDecodeError(str(error)) from error
        obj = {"kind": self.kind, "apiVersion": self.api_version, **decoded.value}
        if self._keeps_empty_values(obj):
            with_empty = decode(self.type_name, value, kube=self.kube, keep_empty=True, converted=converted).value
            obj |= with_empty | {"metadata": obj["metadata"]}
        elif sent := decoded.sent_values:
            obj = as_sent(obj, {path: sent[path] for path in sent if _is_forbidden_even_if_empty(path)})
        obj["apiVersion"] = self.api_version  # in place of an older one that is accepted
        if (value.get("metadata") or {}).get("managedFields") == []:
            # An empty list requests a reset, so it must survive decoding.
            obj["metadata"]["managedFields"] = []
        self._set_defaults(obj)
        return obj, decoded
