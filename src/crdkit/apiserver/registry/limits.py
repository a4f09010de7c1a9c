"""Size limits for writes: the largest object that etcd accepts, and the size above which a worker thread is used."""

from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.protobuf_wire import encode_varint
from crdkit.apimachinery.meta.offload import SMALL_YAML, is_large
from crdkit.apimachinery.meta.status import unknown
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.patch.json_patch import may_copy
from crdkit.apiserver.registry.request import Request

MAX_ETCD_REQUEST_BYTES: Final = 3 * 512 * 1024
"""The default of etcd's ``--max-request-bytes``."""
MAX_GRPC_MESSAGE_BYTES: Final = 2 * 1024 * 1024
"""The etcd client rejects larger requests without sending them."""
MAX_INLINE_VALUES: Final = 2000
"""An object with more JSON values is processed in a worker thread. Up to this many are fast even if all are invalid."""
MAX_INLINE_DEFAULTS: Final = 20_000
"""Like `MAX_INLINE_VALUES`, for values added by defaulting. It is higher because defaults cause no errors."""
_MAX_INLINE_READ_DEFAULTS: Final = 200_000
"""The limit for reads, which do not validate the values that they add."""


def needs_thread(request: Request, stored: bytes = b"", default_growth: int = 1) -> bool:
    """Return whether a write is so large that it must run in a worker thread to avoid delaying other clients.

    The cost depends mostly on the number of JSON values, which is estimated by counting commas and brackets.
    ``stored`` is the JSON of the existing object. ``default_growth`` is the factor by which schema defaults may
    multiply the number of values.
    """
    body = request.body
    if is_large(body) or is_large(stored):
        return True
    if "yaml" in request.content_type and (
        (ord("&") in body and ord("*") in body) or (len(body) > SMALL_YAML and not body.startswith(b'{"'))
    ):
        return True  # YAML is slow to parse, and aliases expand it. Most apply configurations are really JSON.
    if "json-patch" in request.content_type and may_copy(body):
        return True
    max_values = min(MAX_INLINE_VALUES - stored.count(b","), MAX_INLINE_DEFAULTS // default_growth)
    if "protobuf" in request.content_type:
        # A value takes at least four bytes, except an empty one, which is a tag and the length zero.
        return len(body) // 4 + body.count(0) > max_values
    # A value takes at least two bytes, so a short body need not be scanned.
    return len(body) // 2 > max_values and max(map(body.count, b",[{")) > max_values


def read_needs_thread(stored: bytes, default_growth: int) -> bool:
    """Return whether a stored object is large, or could become so through defaults that its CRD has since gained."""
    return is_large(stored) or stored.count(b"{") * default_growth > _MAX_INLINE_READ_DEFAULTS


def is_large_object(obj: JsonObject) -> bool:
    """Return whether a decoded object, such as the result of mutating admission, needs a worker thread."""
    data = json.encode(obj)
    return is_large(data) or data.count(b",") > MAX_INLINE_VALUES


def check_size(key: str, value: bytes, expected_revision: int) -> None:
    """Raise kube-apiserver's `StatusError` (500) if the encoded object ``value`` is too large for etcd.

    The message may state the size of the whole etcd request, which includes the storage ``key`` and
    ``expected_revision`` (0 on create).
    """
    if len(value) <= MAX_ETCD_REQUEST_BYTES:
        return
    size = _transaction_size(key, value, expected_revision)
    if size <= MAX_GRPC_MESSAGE_BYTES:
        raise unknown("etcdserver: request is too large")
    raise unknown(
        "rpc error: code = ResourceExhausted desc = "
        f"trying to send message larger than max ({size} vs. {MAX_GRPC_MESSAGE_BYTES})"
    )


def _transaction_size(key: str, value: bytes, expected_revision: int) -> int:
    """Return the size in bytes of the etcd request that kube-apiserver would send to store ``value``.

    The "message larger than max" error quotes this number. The request is a protobuf transaction with a revision
    comparison, a put and, for updates, a read in case the comparison fails.
    """

    def field(length: int) -> int:
        return 1 + len(encode_varint(length)) + length

    key_field = field(len(key.encode()))
    compare = field(3 + key_field + len(encode_varint(expected_revision)))
    put = field(field(key_field + field(len(value) + len(b"\n"))))
    return compare + put + (field(field(key_field)) if expected_revision else 0)
