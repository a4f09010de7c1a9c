"""Defines `Codec`, which decodes, prunes and defaults the objects that clients and mutating webhooks send.

Built-in kinds and custom resources have separate implementations in `crdkit.apiserver.resources`.
"""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from functools import cached_property

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.decode_errors import DecodeError, UnknownField, converter_message
from crdkit.apimachinery.scheme.sent_values import SentValues
from crdkit.apimachinery.scheme.type_meta import read_type_meta
from crdkit.apiserver.managedfields.manager import FieldManager
from crdkit.apiserver.managedfields.typed.schema import Type
from crdkit.apiserver.registry.encoding import bodies
from crdkit.apiserver.registry.encoding.applied_values import NO_APPLIED_VALUES, AppliedValues
from crdkit.apiserver.registry.options import IGNORE, STRICT, WriteOptions
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.trace.decisions import note_dropped


class ObjectDecodeError(Exception):
    """A JSON object cannot be decoded as the expected kind."""

    @property
    def converter_message(self) -> str:
        """The message to show if the object that failed to decode came from a strategic merge patch or an apply.

        kube-apiserver decodes such objects with its "unstructured converter", which words errors differently from
        its JSON parser.
        """
        return converter_message(self.__cause__) if isinstance(self.__cause__, DecodeError) else str(self)


class Codec(ABC):
    """Decodes, prunes and defaults the objects of one kind and API version, according to their schema."""

    kind: str
    api_version: str
    go_type = ""
    """The Go type that error messages name. Empty for unstructured objects."""
    type_name = ""
    """The type's name in `crdkit.apimachinery.scheme`. Empty for unstructured objects."""

    @abstractmethod
    def decode(self, request: Request, options: WriteOptions) -> JsonObject:
        """Decode, prune and default a request body, adding warnings to the request. Raises `StatusError` (400)."""

    def decode_request(self, request: Request, options: WriteOptions) -> JsonObject:
        """Call `decode`, and pass the result to the audit log if it wants it."""
        obj = self.decode(request, options)
        if request.audit_bodies is not None:
            request.audit_bodies["requestObject"] = json.encode(self.to_external(obj))
        return obj

    @abstractmethod
    def decode_object(self, obj: JsonObject, *, converted: bool = False) -> list[str]:
        """Prune and default a parsed object in place, and return an error message for each unknown field.

        Pass ``converted=True`` for the result of a strategic merge patch or an apply, which kube-apiserver converts
        instead of parsing it. That accepts ``3.0`` for an integer, and words errors differently. Raises
        `ObjectDecodeError`, for example if a field has the wrong type.
        """

    def decode_patched(self, obj: JsonObject, request: Request, *, converted: bool) -> list[str]:
        """Call `decode_object` for the result of the patch in ``request``."""
        return self.decode_object(obj, converted=converted)

    def decode_applied(self, obj: JsonObject, request: Request) -> AppliedValues:
        """Decode and default the object that a server-side apply produced, in place. Raises `ObjectDecodeError`.

        Returns the values, such as ``labels: {}``, that decoding dropped but that kube-apiserver keeps after an
        apply. They must be put back before the object is stored.
        """
        self.decode_patched(obj, request, converted=True)
        return NO_APPLIED_VALUES

    @cached_property
    def field_manager(self) -> FieldManager:
        """The object that performs server-side apply and updates managedFields for this kind. Created on first use."""
        return self.create_field_manager()

    @abstractmethod
    def create_field_manager(self) -> FieldManager:
        """Create the object that performs server-side apply and updates managedFields for this kind. Called once."""

    @abstractmethod
    def merge_type(self, api_version: str) -> Type | None:
        """Return the schema by which server-side apply merges objects of ``api_version``, or None if it is unknown."""

    def to_external(self, obj: JsonObject) -> JsonObject:
        """Convert an object from the form used inside the server to the form that clients and webhooks see.

        This base implementation returns ``obj`` unchanged. Kinds whose two forms differ override it.
        """
        return obj

    def to_tracked(self, obj: JsonObject, sent: SentValues | None) -> JsonObject:
        """Convert an object to the form that is compared with the stored one, to find the fields that a write owns."""
        return self.to_external(obj)

    # Objects that a mutating webhook or policy has changed

    def default_mutated(self, obj: JsonObject, *, converted: bool = False) -> JsonObject:
        """Return an object with its defaults set again, after a mutating webhook or policy has patched it.

        ``obj`` may be modified in place. ``converted`` is as in `decode_object`. Raises `ObjectDecodeError`.
        """
        _note_unknown(self.decode_object(obj, converted=converted))
        return self.to_external(obj)

    def convert_mutated(self, obj: JsonObject) -> JsonObject:
        """Convert a subresource's object, such as a Scale, back to its expected type after admission has patched it.

        By default, ``obj`` is returned unchanged. Overrides raise `ConversionFailed` if a patch made that
        impossible, for example by changing ``kind``.
        """
        return obj

    def from_external(self, obj: JsonObject) -> JsonObject:
        """Convert the object that mutating admission returned to the form used inside the server.

        This is the inverse of `to_external`. ``obj`` may be modified in place.
        """
        return obj

    def report_strict_errors(
        self, strict_errors: Sequence[str], body: bodies.Body, request: Request, options: WriteOptions
    ) -> None:
        """Ignore, warn about or reject unknown and duplicate fields, as ``fieldValidation`` requests."""
        if message := apply_field_validation(strict_errors, request, options):
            raise self.body_error(body, message)

    def body_error(self, body: bodies.Body, message: str) -> StatusError:
        """Return the error for a body that parses but cannot be decoded as this kind."""
        return bodies.cannot_be_handled(body.kind, body.api_version, self.kind, message)


def apply_field_validation(strict_errors: Sequence[str], request: Request, options: WriteOptions) -> str | None:
    """Handle errors about unknown and duplicate fields as the request's ``fieldValidation`` option specifies.

    With ``Strict``, return the message with which the caller must reject the request. With ``Warn``, add the errors
    to the request's warnings. A result of None means that the request may proceed.
    """
    if not strict_errors:
        return None
    if options.field_validation == STRICT:
        return "strict decoding error: " + ", ".join(strict_errors)
    _note_unknown(strict_errors)
    if options.field_validation == IGNORE:
        return None
    for error in strict_errors:
        is_yaml = error.startswith(bodies.YAML_ERRORS_HEADER)
        request.warnings += [line.strip() for line in error.split("\n")[1:]] if is_yaml else [error]
    return None


def _note_unknown(strict_errors: Sequence[str]) -> None:
    note_dropped(error.path for error in strict_errors if isinstance(error, UnknownField))


def type_of(obj: JsonObject) -> tuple[str, str]:
    """Return the kind and apiVersion of a parsed object, each empty if absent. Raises `ObjectDecodeError`."""
    return read_type_meta(obj, ObjectDecodeError)
