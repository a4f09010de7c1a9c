"""Translation between etcd's keys and values and those that the rest of the server sees."""

import logging
from typing import Protocol

from crdkit.apiserver.storage.etcd.messages import KeyValue, WatchEvent
from crdkit.apiserver.storage.types import Entry, Event, EventKind, KeyChange, Revision

logger = logging.getLogger(__name__)


class ValueDecoder(Protocol):
    """Decides which etcd keys this server reads, and converts their values to JSON.

    This is needed when sharing etcd with kube-apiserver, which stores protobuf and kinds that crdkit does not serve.
    """

    def handles(self, key: str) -> bool:
        """Return whether an etcd key can belong to a resource that this server serves.

        Keys that differ only in the last segment, such as ``/registry/x/a`` and ``/registry/x/b``, must get the same
        result. After one is rejected, the others may be skipped without asking.
        """

    def decode(self, key: str, value: bytes) -> bytes:
        """Convert a stored value to JSON. Raises `ValueError` if that is not possible."""


class Keyspace:
    """Converts etcd's keys and values to the form that the rest of the server uses.

    The key prefix ``etcd_root`` is replaced with ``key_root``, normally ``/registry``. ``decoder``, if given,
    converts values to JSON and hides the keys of resources that are not served.
    """

    def __init__(self, etcd_root: str, key_root: str, decoder: ValueDecoder | None) -> None:
        self._etcd_root = etcd_root.rstrip("/").encode()
        self._key_root, self._decoder = key_root, decoder
        self.prefix = self._etcd_root + b"/"
        self.unreadable: dict[str, str] = {}
        """An error message for each key whose current value cannot be decoded."""

    def etcd_key(self, key: str) -> bytes:
        """Return a key like ``/registry/nodes/a`` with ``/registry`` replaced by the configured etcd prefix."""
        relative = key[len(self._key_root) :]
        return self._etcd_root + relative.encode() if relative else self.prefix

    def skip(self, last: bytes) -> bytes:
        """Return the etcd key after which a paged scan continues, given the ``last`` key of the previous page.

        This is usually ``last`` itself, but resources that are not served are skipped where possible. For example,
        after ``/registry/unserved/default/a`` the scan skips the rest of ``/registry/unserved/default/``.
        """
        if self._key(last) is not None:
            return last
        directory = last[: last.rfind(b"/") + 1]
        # A top-level directory can contain several resources, such as services/specs and services/endpoints.
        return directory + b"\xff" if directory.count(b"/", len(self.prefix)) > 1 else last

    def entry(self, pair: KeyValue, *, is_current: bool = False) -> Entry | None:
        """Convert an etcd key-value pair to a storage `Entry`, or return None if it is not served or not decodable.

        Set ``is_current`` if the pair is the key's latest version. A decoding failure is then logged and saved in
        ``self.unreadable``, so that clients can be told about it.
        """
        key = self._key(pair.key)
        if key is None:
            return None
        try:
            value = pair.value if self._decoder is None else self._decoder.decode(key, pair.value)
        except ValueError as error:
            if is_current:
                self.unreadable[key] = f"cannot read the value of etcd key {pair.key.decode(errors='replace')}: {error}"
                logger.warning("%s", self.unreadable[key])
            return None
        return Entry(key, value, Revision(pair.revision))

    def change(self, event: WatchEvent, *, is_current: bool = False) -> KeyChange | None:
        """Convert an etcd watch event to the write or deletion that the watch cache must apply.

        Returns None if the resource is not served or the value cannot be decoded. Set ``is_current`` for a new
        event, as opposed to a replayed one, to also update ``self.unreadable``, the keys whose values cannot be
        decoded.
        """
        key = self._key(event.entry.key)
        if key is None:
            return None
        if is_current:
            self.unreadable.pop(key, None)
        if event.deleted:
            return KeyChange(key, None, Revision(event.entry.revision))
        entry = self.entry(event.entry, is_current=is_current)
        return None if entry is None else KeyChange(key, entry.value, entry.revision)

    def event(self, event: WatchEvent) -> Event | None:
        """Convert a past etcd watch event to a storage `Event`, which has the key's new and previous value.

        Returns None if the resource is not served or the new value cannot be decoded.
        """
        change = self.change(event)
        if change is None:
            return None
        previous = None if event.previous is None else self.entry(event.previous)
        kind = EventKind.DELETE if change.value is None else EventKind.PUT
        return Event(kind, change.key, change.value or b"", change.revision, previous)

    def _key(self, etcd_key: bytes) -> str | None:
        if not etcd_key.startswith(self.prefix):
            return None
        key = self._key_root + str(etcd_key[len(self._etcd_root) :], "utf-8", "surrogateescape")
        return key if self._decoder is None or self._decoder.handles(key) else None
