"""JSON Patch (RFC 6902), with the deviations of evanphx/json-patch, the library that kube-apiserver uses.

Negative list indexes count from the end, and reading a missing field gives null.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

from crdkit.apimachinery.gocompat import json, numeric
from crdkit.apimachinery.gocompat.fmt import Rendered, to_json
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decode_errors import json_type_name
from crdkit.apimachinery.scheme.type_meta import not_an_object

MAX_COPIED_BYTES: Final = 3 * 1024 * 1024
"""The limit on all copy operations of a patch together, each of which can double the document."""


class PatchFailed(ValueError):
    """Raised when a JSON Patch operation cannot be applied. The message matches kube-apiserver's."""


class TestFailed(PatchFailed):
    """A ``test`` operation found a different value."""

    __test__ = False  # not a pytest class


class InvalidPatch(ValueError):
    """Raised when a JSON Patch is not a list of objects. The message matches kube-apiserver's."""


def may_copy(data: bytes) -> bool:
    """Return whether an encoded patch may contain ``copy`` operations, each of which can double an object's size."""
    return b'"copy"' in data or b"\\u006" in data or b"\\u007" in data  # The letters may be escaped.


def decode_patch(value: Json, kube: KubeVersion) -> list[JsonObject]:
    """Check that a parsed request body is a list of JSON Patch operations, and return it. Raises `InvalidPatch`."""
    if value is None:
        return []
    if type(value) is not list:
        raise InvalidPatch(f"json: cannot unmarshal {json_type_name(value)} into Go value of type jsonpatch.Patch")
    for index, operation in enumerate(value):
        if operation is not None and type(operation) is not dict:
            target = f"Patch.{index}" if kube.has(Feature.JSON_ERRORS_NAME_ITEMS) else "Go value"
            found = json_type_name(operation)
            raise InvalidPatch(f"json: cannot unmarshal {found} into {target} of type jsonpatch.Operation")
    return [operation or {} for operation in value]


def apply_patch(document: JsonObject, operations: list[JsonObject], kube: KubeVersion) -> JsonObject:
    """Apply the operations in order and return the result. The document may be modified. Raises `PatchFailed`."""
    patcher = _Patcher(document, kube)
    for operation in operations:
        name = operation.get("op")
        if name not in ("add", "remove", "replace", "move", "copy", "test"):
            raise PatchFailed(f"Unexpected kind: {name if isinstance(name, str) else 'unknown'}")
        getattr(patcher, name)(operation)
    if type(patcher.root) is not dict:
        raise PatchFailed(not_an_object(patcher.root))
    return patcher.root


def split_pointer(pointer: str) -> list[str]:
    """Split a JSON Pointer (RFC 6901) into unescaped keys: ``/labels/a~1b`` gives ``["labels", "a/b"]``."""
    return [token.replace("~1", "/").replace("~0", "~") for token in pointer.split("/")[1:]]


class _Patcher:
    """Applies JSON Patch operations to the JSON value ``root``. Each operation, such as ``add``, is a method."""

    def __init__(self, root: Json, kube: KubeVersion) -> None:
        self.root = root
        self._kube = kube
        self._copied_bytes = 0

    def add(self, operation: JsonObject) -> None:
        path = _pointer(operation)
        parent, key = self._locate(path, f'add operation does not apply: doc is missing path: "{path}"')
        with _error_context(f"error in add for path: '{path}'"):
            _insert(parent, key, deep_copy(operation.get("value")))

    def remove(self, operation: JsonObject) -> None:
        path = _pointer(operation)
        parent, key = self._locate(path, f'remove operation does not apply: doc is missing path: "{path}"')
        with _error_context(f"error in remove for path: '{path}'"):
            _pop(parent, key)

    def replace(self, operation: JsonObject) -> None:
        path, value = _pointer(operation), deep_copy(operation.get("value"))
        if path:
            parent, key = self._locate(path, f"replace operation does not apply: doc is missing path: {path}")
            try:
                parent[key if type(parent) is dict else _index(key, len(parent))] = value
            except ValueError as error:
                raise PatchFailed(
                    f"replace operation does not apply: doc is missing key: {path}: missing value"
                ) from error
        elif type(value) in (dict, list):
            self.root = value
        elif self._kube.has(Feature.JSON_PATCH_REJECTS_SCALAR_ROOT):
            raise PatchFailed("replace operation value must be object or array: %!w(<nil>)")

    def move(self, operation: JsonObject) -> None:
        source = _pointer(operation, "from")
        parent, key = self._locate(source, f"move operation does not apply: doc is missing from path: {source}")
        with _error_context(f"error in move for path: '{key}'"):
            value = _pop(parent, key)
        path = _pointer(operation)
        parent, key = self._locate(path, f"move operation does not apply: doc is missing destination path: {path}")
        with _error_context(f"error in move for path: '{path}'"):
            _insert(parent, key, value)

    def copy(self, operation: JsonObject) -> None:
        source = _pointer(operation, "from")
        parent, key = self._locate(source, f"copy operation does not apply: doc is missing from path: {source}")
        with _error_context(f"error in copy for from: '{source}'"):
            value = _get(parent, key)
        self._copied_bytes += len(json.encode(value))
        if self._copied_bytes > MAX_COPIED_BYTES:
            raise PatchFailed(f"the copied values exceed the limit of {MAX_COPIED_BYTES} bytes")
        path = _pointer(operation)
        parent, key = self._locate(path, f"copy operation does not apply: doc is missing destination path: {path}")
        with _error_context("error while adding value during copy"):
            _insert(parent, key, deep_copy(value))

    def test(self, operation: JsonObject) -> None:
        path, actual = _pointer(operation), self.root
        if path:
            parent, key = self._locate(path, f"test operation does not apply: is missing path: {path}")
            with _error_context(f"error in test for path: '{path}'"):
                actual = _get(parent, key)
        if not _same_literals(actual, operation.get("value")):
            raise TestFailed(f"testing value {path} failed: test failed")

    def _locate(self, pointer: str, context: str) -> tuple[Json, str]:
        """Return the parent and the last key of a JSON Pointer: ``/spec/size`` gives ``(root["spec"], "size")``.

        If the parent is not an object or list, raises `PatchFailed` with a message that starts with ``context``.
        """
        parent, tokens = self.root, split_pointer(pointer)
        try:
            for token in tokens[:-1]:
                parent = _get(parent, token)
        except ValueError:
            parent = None
        if not tokens or type(parent) not in (dict, list):
            raise PatchFailed(f"{context}: missing value")
        return parent, tokens[-1]


@contextmanager
def _error_context(context: str) -> Iterator[None]:
    try:
        yield
    except ValueError as error:
        raise PatchFailed(f"{context}: {error}") from error


def _pointer(operation: JsonObject, field: str = "path") -> str:
    pointer = operation.get(field)
    if isinstance(pointer, str):
        return pointer
    if field == "path" and operation["op"] in ("add", "remove", "copy"):
        reason = "missing value"
    elif pointer is not None:
        reason = f"json: cannot unmarshal {json_type_name(pointer)} into Go value of type string"
    else:
        reason = f"operation{',' if field == 'from' else ''} missing {field} field: missing value"
    raise PatchFailed(f"{operation['op']} operation failed to decode {field}: {reason}")


def _index(token: str, length: int) -> int:
    index = numeric.atoi(token)
    if not -length <= index < length:
        raise PatchFailed(f"Unable to access invalid index: {index}: invalid index referenced")
    return index % length


def _get(parent: Json, key: str) -> Json:
    if type(parent) is list:
        return parent[_index(key, len(parent))]
    return parent.get(key) if type(parent) is dict else None


def _insert(parent: Json, key: str, value: Json) -> None:
    if type(parent) is dict:
        parent[key] = value
    elif key == "-":
        parent.append(value)
    else:
        with _error_context(f"value was not a proper array index: '{key}'"):
            numeric.atoi(key)
        parent.insert(_index(key, len(parent) + 1), value)


def _pop(parent: Json, key: str) -> Json:
    if type(parent) is list:
        return parent.pop(_index(key, len(parent)))
    if key not in parent:
        raise PatchFailed(f"Unable to remove nonexistent key: {key}: missing value")
    return parent.pop(key)


def _same_literals(left: Json, right: Json) -> bool:
    """Compare two JSON values for a ``test`` operation.

    A number or string kept as its source text (`Rendered`) is compared by that text, so ``1.50`` differs from
    ``1.5``.
    """
    if type(left) is not type(right):
        return Rendered in (type(left), type(right)) and to_json(left) == to_json(right)
    if type(left) is dict:
        return left.keys() == right.keys() and all(_same_literals(item, right[key]) for key, item in left.items())
    if type(left) is list:
        return len(left) == len(right) and all(map(_same_literals, left, right))
    return bool(left == right)
