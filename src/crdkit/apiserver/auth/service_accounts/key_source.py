"""Loads the keys that sign and verify ServiceAccount tokens from files, or generates one and keeps it in storage."""

# ruff: noqa: PLC0415 (the cryptography libraries are imported when a key is first needed)
from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from errno import EINVAL
from pathlib import Path
from typing import TYPE_CHECKING, Final

from crdkit.apimachinery.gocompat import json
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import ABSENT, Conflict, Entry

if TYPE_CHECKING:
    from crdkit.apiserver.auth.service_accounts.keys import KeySet, PrivateKey, PublicKey


STORAGE_PREFIX: Final = "/registry/crdkit/keys/"
"""No API can read this directory: it belongs to no built-in kind, and the group of a CRD must contain a dot."""
_KEY_NAME: Final = "service-accounts"


class KeySource:
    """Provides the keys that sign and verify ServiceAccount tokens. Raises `OSError` for a bad key file.

    ``key_files`` hold additional keys for verification only. Without a ``signing_key_file``, a key is generated on
    first use and kept in storage, so it survives restarts and all servers on one etcd share it.
    """

    def __init__(self, cache: Cache, signing_key_file: Path | None = None, key_files: Sequence[Path] = ()) -> None:
        self._cache = cache
        self._signing_key: PrivateKey | None = None
        self._public_keys: list[PublicKey] = []
        self._loaded: tuple[Entry | None, KeySet] | None = None
        if signing_key_file or key_files:
            from crdkit.apiserver.auth.service_accounts import keys

            self._signing_key = _read(signing_key_file, keys.parse_private_key) if signing_key_file else None
            self._public_keys = [key for path in key_files for key in _read(path, keys.parse_public_keys)]

    def current(self) -> KeySet:
        """Return the keys for verifying ServiceAccount tokens. This never generates a missing signing key."""
        entry = None if self._signing_key else self._cache.get(STORAGE_PREFIX + _KEY_NAME)
        if self._loaded is None or self._loaded[0] != entry:
            from crdkit.apiserver.auth.service_accounts import keys

            key = keys.parse_private_key(json.decode(entry.value)["pem"].encode()) if entry else self._signing_key
            self._loaded = entry, keys.KeySet(key, self._public_keys)
        return self._loaded[1]

    async def with_signing_key(self) -> KeySet:
        """Return the ServiceAccount token keys, first generating and storing a signing key if there is none yet."""
        if self._signing_key is None and self._cache.get(STORAGE_PREFIX + _KEY_NAME) is None:
            from crdkit.apiserver.auth.service_accounts import keys

            header = {"apiVersion": "crdkit/v1", "kind": "SigningKey", "metadata": {"name": _KEY_NAME}}
            value = json.encode({**header, "pem": keys.generate_key().decode()})
            with suppress(Conflict):  # Another request or server created the key first; it is now in the cache.
                await self._cache.put(STORAGE_PREFIX + _KEY_NAME, value, expected=ABSENT)
        return self.current()


def _read[T](path: Path, parse: Callable[[bytes], T]) -> T:
    try:
        return parse(path.read_bytes())
    except ValueError as error:
        raise OSError(EINVAL, str(error), str(path)) from error
