"""Recognizes the keys that show that a kube-apiserver uses an etcd, or has used it, under any prefix."""

from typing import Final

from crdkit.apiserver.storage.etcd import messages
from crdkit.apiserver.storage.etcd.client import RANGE, Client
from crdkit.apiserver.storage.etcd.messages import KeyValue, Range

_MARKERS: Final = (b"/ranges/servicenodeports", b"/namespaces/kube-system", b"compact_rev_key")
"""The ends of keys that kube-apiserver writes as it starts, and of the one with which it coordinates compaction."""
_KEYS_PER_PAGE: Final = 10_000


def is_marker(pair: KeyValue) -> bool:
    """Return whether only a kube-apiserver can have written a pair. crdkit stores only JSON, and no RangeAllocation."""
    if not pair.value or not pair.key.endswith(_MARKERS):
        return False
    return not pair.value.startswith(b"{") or pair.value.startswith(b'{"kind":"RangeAllocation","apiVersion":"v1"')


async def find_marker(client: Client) -> KeyValue | None:
    """Return a pair for which `is_marker` is true, if etcd has one. Raises `StorageError`."""
    keys = Range.under(b"")
    while True:
        page = await _read(client, messages.range_(keys, limit=_KEYS_PER_PAGE, keys_only=True))
        for key in (pair.key for pair in page.entries if pair.key.endswith(_MARKERS)):
            if found := next(filter(is_marker, (await _read(client, messages.range_(Range(key)))).entries), None):
                return found
        if len(page.entries) == page.count:
            return None
        keys = Range.under(b"", page.entries[-1].key)


async def _read(client: Client, request: bytes) -> messages.RangeResponse:
    return messages.read_range((await client.call(RANGE, request)).body)
