"""Parses and applies the patch formats of `apimachinery.patch`, and fails as kube-apiserver does."""

from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping
from typing import Final, override

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.meta.status import StatusError, bad_request, failure, unknown
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.patch import duplicate_fields, json_patch, merge_patch, raw_json, strategic_merge
from crdkit.apimachinery.patch.json_patch import InvalidPatch, PatchFailed
from crdkit.apimachinery.patch.strategic_merge import BadPatch, MalformedPatch
from crdkit.apimachinery.scheme.decode_errors import cannot_unmarshal
from crdkit.apimachinery.scheme.merge_keys import merge_keys
from crdkit.apiserver.managedfields.manager import without_managed_fields
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.encoding import bodies
from crdkit.apiserver.registry.encoding.codec import Codec
from crdkit.apiserver.registry.encoding.patch_types import JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH
from crdkit.apiserver.registry.options import IGNORE

_MAX_OPERATIONS: Final = 10_000
_STRING_MEMBERS: Final = ("op", "path", "from")


class Patcher(ABC):
    """Parses and applies the body of one PATCH request. There is a subclass for each patch format.

    The methods raise `StatusError` if the patch is malformed or cannot be applied.
    """

    uses_converter = False
    """Whether kube-apiserver decodes the result with its unstructured converter, and not with its JSON parser."""

    def __init__(self, ctx: WriteContext, codec: Codec) -> None:
        self._request, self._kube, self._codec = ctx.request, ctx.info.kube, codec
        self._strict = ctx.options.field_validation != IGNORE
        self.strict_errors: list[str] = []
        """The duplicate and unknown fields that `apply` found in the patch."""

    @abstractmethod
    def apply(self, original: JsonObject) -> JsonObject:
        """Return a patched copy of ``original``.

        The copy may omit ``metadata.managedFields`` if the patch does not touch them. The server treats omitted
        managedFields as unchanged.
        """

    @abstractmethod
    def error_value(self, original: JsonObject) -> str:
        """Return the text to quote in the error ``patch: Invalid value: ...`` if the patched object does not decode.

        Depending on the patch format, kube-apiserver quotes the patch or the result of applying it to ``original``.
        """

    def _parse_body(self, error_prefix: str) -> Json:
        try:
            patch, self.strict_errors = bodies.parse_value(self._request, strict=self._strict)
        except bodies.BodyError as error:
            raise bad_request(f"{error_prefix}{error}") from error
        return patch

    def _parse_map(self, error_prefix: str) -> JsonObject | None:
        patch = self._parse_body(error_prefix)
        if patch is None or isinstance(patch, dict):
            return patch
        raise bad_request(error_prefix + bodies.not_a_map(patch))


class _MergePatcher(Patcher):
    """JSON merge patch (RFC 7386)."""

    @override
    def apply(self, original: JsonObject) -> JsonObject:
        return merge_patch.apply_patch(deep_copy(without_managed_fields(original)), self._parse())

    @override
    def error_value(self, original: JsonObject) -> str:
        return raw_json.render_merge_patched(
            self._request.body, self._parse(), original, typed=bool(self._codec.go_type)
        )

    def _parse(self) -> JsonObject:
        try:
            if (patch := self._parse_map("error decoding patch: ")) is not None:
                return patch
        except StatusError:
            if self._strict:  # Only field validation reports the details.
                raise
        raise bad_request("Invalid JSON Patch")


class _JsonPatcher(Patcher):
    """JSON Patch (RFC 6902)."""

    @override
    def apply(self, original: JsonObject) -> JsonObject:
        operations = self._parse()
        if not any(map(_may_use_managed_fields, operations)):
            original = without_managed_fields(original)
        patched = self._run(operations, original)
        if self._strict:
            duplicates = self.strict_errors
            self.strict_errors = [f"json patch {error}" for error in (*duplicates, *_unknown_members(operations))]
            if duplicates:
                self.strict_errors += duplicate_fields.find_duplicates(patched, operations, duplicates)
        return patched

    @override
    def error_value(self, original: JsonObject) -> str:
        operations = self._parse()
        patched = self._run(operations, original)
        return raw_json.render_json_patched(
            self._request.body, operations, deep_copy(original), patched, self._kube, typed=bool(self._codec.go_type)
        )

    def _parse(self) -> list[JsonObject]:
        patch = self._parse_body("error decoding patch: " if self._strict else "")
        if self._strict and (type_error := next(_operation_type_errors(patch), None)):
            raise bad_request(f"error decoding patch: {type_error}")
        try:
            operations = json_patch.decode_patch(patch, self._kube)
        except InvalidPatch as error:
            raise bad_request(str(error)) from error
        if len(operations) > _MAX_OPERATIONS:
            message = f"The allowed maximum operations in a JSON patch is {_MAX_OPERATIONS}, got {len(operations)}"
            raise StatusError(failure(413, "RequestEntityTooLarge", f"Request entity too large: {message}"))
        return [operation or {} for operation in operations]

    def _run(self, operations: list[JsonObject], original: JsonObject) -> JsonObject:
        try:
            if any(operation.get("op") == "test" for operation in operations):
                raw_json.check_tests(self._request.body, operations, deep_copy(original), self._kube)
            return json_patch.apply_patch(json.decode(json.encode(original)), operations, self._kube)
        except PatchFailed as error:
            message = "the server rejected our request due to an error in our request"
            raise StatusError(failure(422, "Invalid", message, {})) from error


def _may_use_managed_fields(operation: JsonObject) -> bool:
    """Return whether a JSON Patch operation might read ``metadata.managedFields`` or change a part of it."""
    return operation.get("op") not in ("add", "remove", "replace") or "managedFields" in str(operation.get("path"))


def _operation_type_errors(patch: Json) -> Iterator[str]:
    if not isinstance(patch, list | None):
        yield cannot_unmarshal(patch, "value", "[]handlers.jsonPatchOp")
        return
    for operation in patch or ():
        if isinstance(operation, dict):
            for name in _STRING_MEMBERS:
                if not isinstance(operation.get(name), str | None):
                    yield cannot_unmarshal(operation[name], f"struct field jsonPatchOp.{name}", "string")
        elif operation is not None:
            yield cannot_unmarshal(operation, "value", "handlers.jsonPatchOp")


def _unknown_members(operations: list[JsonObject]) -> Iterator[str]:
    for index, operation in enumerate(operations):
        for name in operation:
            if name != "value" and name not in _STRING_MEMBERS:
                yield f'unknown field "[{index}].{name}"'


class _StrategicPatcher(Patcher):
    """Strategic merge patch, which only built-in kinds support."""

    uses_converter = True

    @override
    def apply(self, original: JsonObject) -> JsonObject:
        patched = self._merge(original, self._parse_map("") or {})
        return patched | {"kind": self._codec.kind, "apiVersion": self._codec.api_version}

    @override
    def error_value(self, original: JsonObject) -> str:
        patch = self._parse_map("") or {}
        self._merge(original, patch)  # Merging removes the directives from the patch, and the message shows that.
        return fmt.format_value(patch)

    def _merge(self, original: JsonObject, patch: JsonObject) -> JsonObject:
        try:
            return strategic_merge.apply_patch(
                deep_copy(original), patch, merge_keys(self._codec.type_name, self._kube)
            )
        except MalformedPatch as error:
            raise bad_request(str(error)) from error
        except BadPatch as error:
            raise unknown(str(error)) from error


PATCHERS: Final[Mapping[str, type[Patcher]]] = {
    JSON_PATCH: _JsonPatcher,
    MERGE_PATCH: _MergePatcher,
    STRATEGIC_PATCH: _StrategicPatcher,
}
