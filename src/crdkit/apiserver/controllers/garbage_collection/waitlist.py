"""Tracks objects whose garbage collection must wait, because their kind or an owner's is not served."""

from collections.abc import Iterable


class Waitlist:
    """The objects, by storage key, that the garbage collector will check again when an API group changes."""

    def __init__(self) -> None:
        self._keys: dict[str, dict[str, None]] = {}
        self._groups: dict[str, set[str]] = {}

    def __len__(self) -> int:
        return len(self._groups)

    def add(self, group: str, key: str) -> None:
        """Record that the garbage collector must recheck the object at ``key`` when ``group`` changes."""
        self._keys.setdefault(group, {})[key] = None
        self._groups.setdefault(key, set()).add(group)

    def take(self, group: str) -> Iterable[str]:
        """Remove and return the storage keys of the objects that were waiting for a CRD or APIService of this group."""
        keys = self._keys.pop(group, {})
        for key in keys:
            self._forget(group, key)
        return keys

    def remove(self, key: str) -> None:
        """Take the object stored at ``key`` off the waitlist, for all API groups."""
        for group in self._groups.pop(key, ()):
            keys = self._keys[group]
            del keys[key]
            if not keys:
                del self._keys[group]

    def _forget(self, group: str, key: str) -> None:
        groups = self._groups[key]
        groups.discard(group)
        if not groups:
            del self._groups[key]
