"""Protobuf encoding of the etcd v3 messages that the driver uses (etcdserverpb/rpc.proto)."""

from collections.abc import Iterable, Sequence
from dataclasses import field
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat.protobuf_wire import LENGTH, VARINT, encode_varint, iter_fields
from crdkit.apimachinery.meta.records import record

UNBOUNDED: Final = b"\x00"
"""As a range start, the first key; as a range end, no upper bound."""

_MOD_REVISION: Final = 2
"""A value of ``Compare.CompareTarget``."""


class Range(NamedTuple):
    """The keys from ``start`` up to but excluding ``end``, or just ``start`` if ``end`` is empty."""

    start: bytes
    end: bytes = b""

    @classmethod
    def under(cls, prefix: bytes, after: bytes = b"") -> Range:
        """Return the range of keys under ``prefix`` that sort after ``after``."""
        start = after + b"\x00" if after >= prefix else prefix
        return cls(start or UNBOUNDED, _prefix_end(prefix))


def _prefix_end(prefix: bytes) -> bytes:
    trimmed = prefix.rstrip(b"\xff")
    return trimmed[:-1] + bytes((trimmed[-1] + 1,)) if trimmed else UNBOUNDED


@record(frozen=False)
class KeyValue:
    """An etcd key and its value, with the revisions at which it was created and last modified."""

    key: bytes = b""
    value: bytes = b""
    created: int = 0
    revision: int = 0


@record(frozen=False)
class RangeResponse:
    """etcd's response to a read of a key range. ``count`` is the number of keys in the range, ignoring any limit."""

    revision: int = 0
    entries: list[KeyValue] = field(default_factory=list)
    count: int = 0


@record(frozen=False)
class TxnResponse:
    """The result of a transaction."""

    revision: int = 0
    succeeded: bool = False
    current: list[KeyValue | None] = field(default_factory=list)
    """For a failed transaction, the current key-value pair of each compared key."""


@record(frozen=False)
class WatchEvent:
    """A put or delete reported by an etcd watch. ``previous`` is the replaced value, if the watch asked for it."""

    entry: KeyValue
    deleted: bool
    previous: KeyValue | None


@record(frozen=False)
class WatchResponse:
    """One message on an etcd watch stream.

    If etcd ended the watch because its start revision is gone, ``compacted`` is the oldest revision still available.
    """

    revision: int = 0
    created: bool = False
    canceled: bool = False
    compacted: int = 0
    reason: str = ""
    events: list[WatchEvent] = field(default_factory=list)


@record(frozen=False)
class LeaseResponse:
    """A granted or renewed lease and its remaining time to live."""

    id: int = 0
    seconds: int = 0


# Requests


def range_(keys: Range, *, revision: int = 0, limit: int = 0, keys_only: bool = False) -> bytes:
    """Encode an etcd RangeRequest that reads ``keys``. ``revision`` 0 means the latest, and ``limit`` 0 means all."""
    numbers = _number(3, limit) + _number(4, revision) + _number(8, keys_only)
    return _bytes(1, keys.start) + _bytes(2, keys.end) + numbers


def put(key: bytes, value: bytes, *, lease: int = 0) -> bytes:
    """Encode a put as an operation for an etcd transaction (see `txn`).

    ``lease`` 0 means that the key never expires.
    """
    return _message(2, _bytes(1, key) + _message(2, value) + _number(3, lease))


def delete(key: bytes) -> bytes:
    """Encode the deletion of a key as an operation for an etcd transaction (see `txn`)."""
    return _message(3, _bytes(1, key))


def txn(compared: Sequence[tuple[bytes, int]], operation: bytes) -> bytes:
    """Encode an etcd transaction that runs ``operation``, an encoded put or delete, as a compare-and-swap.

    It runs only if every ``(key, revision)`` pair in ``compared`` is still current. Otherwise etcd returns the
    present state of those keys, which shows the caller what changed.
    """
    conditions = (
        _message(1, _number(2, _MOD_REVISION) + _bytes(3, key) + _explicit_number(6, revision))
        for key, revision in compared
    )
    reads = (_message(3, _message(1, _bytes(1, key))) for key, _ in compared)
    return b"".join((*conditions, _message(2, operation), *reads))


def compact(revision: int) -> bytes:
    """Encode a CompactionRequest."""
    return _number(1, revision)


def watch(keys: Range, *, start: int, previous: bool = False) -> bytes:
    """Encode an etcd request to watch ``keys`` from revision ``start``. ``previous`` adds old values to the events."""
    return _message(1, _bytes(1, keys.start) + _bytes(2, keys.end) + _number(3, start) + _number(6, previous))


def lease_grant(seconds: int) -> bytes:
    """Encode a LeaseGrantRequest."""
    return _number(1, seconds)


def lease_id(number: int) -> bytes:
    """Encode a LeaseKeepAliveRequest or LeaseRevokeRequest, which have the same fields."""
    return _number(1, number)


# Responses


def read_range(data: bytes | memoryview) -> RangeResponse:
    """Decode a RangeResponse."""
    response = RangeResponse()
    for number, _, content in iter_fields(memoryview(data), "RangeResponse"):
        if number == 1:
            response.revision = _revision(content)
        elif number == 2:
            response.entries.append(_key_value(content))
        elif number == 4:
            response.count = content
    return response


def read_txn(data: bytes) -> TxnResponse:
    """Decode a TxnResponse."""
    response = TxnResponse()
    for number, _, content in iter_fields(memoryview(data), "TxnResponse"):
        if number == 1:
            response.revision = _revision(content)
        elif number == 2:
            response.succeeded = content != 0
        elif number == 3 and not response.succeeded:
            response.current += _range_results(content)
    return response


def _range_results(operation: memoryview) -> Iterable[KeyValue | None]:
    for number, _, content in iter_fields(operation, "ResponseOp"):
        if number == 1:
            entries = read_range(content).entries
            yield entries[0] if entries else None


def read_watch(data: bytes) -> WatchResponse:
    """Decode a WatchResponse."""
    response = WatchResponse()
    for number, _, content in iter_fields(memoryview(data), "WatchResponse"):
        if number == 1:
            response.revision = _revision(content)
        elif number == 3:
            response.created = content != 0
        elif number == 4:
            response.canceled = content != 0
        elif number == 5:
            response.compacted = content
        elif number == 6:
            response.reason = str(content, "utf-8", "replace")
        elif number == 11:
            response.events.append(_event(content))
    return response


def _event(data: memoryview) -> WatchEvent:
    event = WatchEvent(KeyValue(), deleted=False, previous=None)
    for number, _, content in iter_fields(data, "Event"):
        if number == 1:
            event.deleted = content == 1
        elif number == 2:
            event.entry = _key_value(content)
        elif number == 3:
            event.previous = _key_value(content)
    return event


def read_lease(data: bytes) -> LeaseResponse:
    """Decode a LeaseGrantResponse or LeaseKeepAliveResponse."""
    response = LeaseResponse()
    for number, _, content in iter_fields(memoryview(data), "LeaseResponse"):
        if number == 2:
            response.id = content
        elif number == 3:
            response.seconds = content
    return response


def read_version(data: bytes) -> str:
    """Return the etcd version in a StatusResponse."""
    return _string(data, 2)


def _string(data: bytes, wanted: int) -> str:
    value = ""
    for number, wire, content in iter_fields(memoryview(data), "Response"):
        if number == wanted and wire == LENGTH:
            value = str(content, "utf-8", "replace")
    return value


def _revision(header: memoryview) -> int:
    for number, _, content in iter_fields(header, "ResponseHeader"):
        if number == 3:
            revision: int = content
            return revision
    return 0


def _key_value(data: memoryview) -> KeyValue:
    pair = KeyValue()
    for number, _, content in iter_fields(data, "KeyValue"):
        if number == 1:
            pair.key = bytes(content)
        elif number == 2:
            pair.created = content
        elif number == 3:
            pair.revision = content
        elif number == 5:
            pair.value = bytes(content)
    return pair


# All field numbers are below 16, so a tag is one byte.


def _number(number: int, value: int) -> bytes:
    return _explicit_number(number, value) if value else b""


def _explicit_number(number: int, value: int) -> bytes:
    return b"%c%b" % (number << 3 | VARINT, encode_varint(value))


def _bytes(number: int, content: bytes) -> bytes:
    return _message(number, content) if content else b""


def _message(number: int, content: bytes) -> bytes:
    return b"%c%b%b" % (number << 3 | LENGTH, encode_varint(len(content)), content)
