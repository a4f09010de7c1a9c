"""Size limits: what etcd stores, and what may be processed on the event loop."""

from __future__ import annotations

from typing import Final

from crdkit.gocompat.protobuf_wire import encode_varint
from crdkit.meta.offload import SMALL_YAML, is_large
from crdkit.meta.status import unknown
from crdkit.registry.request import Request

MAX_ETCD_REQUEST_BYTES: Final = 3 * 512 * 1024
"""The default of etcd's ``--max-request-bytes``."""
MAX_GRPC_MESSAGE_BYTES: Final = 2 * 1024 * 1024
"""The etcd client rejects larger requests without sending them."""
MAX_INLINE_VALUES: Final = 2000
"""The number of JSON values that every stage handles quickly, even if all of them are invalid."""
MAX_INLINE_DEFAULTS: Final = 20_000
"""The limit for values added by defaults, which is higher because they are valid."""


def needs_thread(request: Request, stored: bytes = b"", default_growth: int = 1) -> bool:
    """Return whether a write is too expensive for the event loop, given its body and the stored object.

    The cost depends on the number of values more than on bytes, so this estimates that number from separators.
    """
    body = request.body
    if is_large(body) or is_large(stored):
        return True
    if "yaml" in request.content_type and (b"&" in body or (len(body) > SMALL_YAML and not body.startswith(b'{"'))):
        return True  # YAML is slow to parse, and aliases expand it. Most apply configurations are really JSON.
    values = len(body) // 4 if "protobuf" in request.content_type else max(map(body.count, b",[{"))
    return values + stored.count(b",") > MAX_INLINE_VALUES or values * default_growth > MAX_INLINE_DEFAULTS


def check_size(key: str, value: bytes, expected_revision: int) -> None:
    """Raise `StatusError` (500) if etcd would not store a value. ``expected_revision`` is 0 on create."""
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
    """Return the size of kube-apiserver's etcd transaction: a comparison, a put and, for updates, a fallback read."""

    def field(length: int) -> int:
        return 1 + len(encode_varint(length)) + length

    key_field = field(len(key.encode()))
    compare = field(3 + key_field + len(encode_varint(expected_revision)))
    put = field(field(key_field + field(len(value) + len(b"\n"))))
    return compare + put + (field(field(key_field)) if expected_revision else 0)
