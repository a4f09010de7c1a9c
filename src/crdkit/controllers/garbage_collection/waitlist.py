"""Objects that cannot be processed until a CRD changes, because their kind or an owner's is not served."""

from __future__ import annotations

from collections.abc import Iterable


class CRDWaitlist:
    """Storage keys, indexed by the API groups that they are waiting for."""

    def __init__(self) -> None:
        self._keys: dict[str, dict[str, None]] = {}
        self._groups: dict[str, set[str]] = {}

    def __len__(self) -> int:
        return len(self._groups)

    def add(self, group: str, key: str) -> None:
        """Make a key wait for a change to any CRD in a group."""
        self._keys.setdefault(group, {})[key] = None
        self._groups.setdefault(key, set()).add(group)

    def take(self, group: str) -> Iterable[str]:
        """Remove and return the keys waiting for a group."""
        keys = self._keys.pop(group, {})
        for key in keys:
            self._forget(group, key)
        return keys

    def remove(self, key: str) -> None:
        """Stop a key from waiting for any group."""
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
