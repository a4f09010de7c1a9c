"""Caches downloads, parsed YAML and the output of Helm and kustomize in the user's cache directory."""

import contextlib
import errno
import hashlib
import marshal
import os
import tempfile
import time
from collections.abc import Iterable
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple, cast

from crdkit.apiserver.directories import NoHomeDirectory, default_cache_directory
from crdkit.checkers.manifests.find import files, sources
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import NoInput
from crdkit.checkers.manifests.parse.identity import is_crd
from crdkit.system import SYSTEM, own_files

_DAY_SECONDS: Final = 24 * 60 * 60
MIN_YAML_BYTES: Final = 8 << 10
MAX_RESULT_BYTES: Final = 512 << 20
"""The size to which the stored results are cut, every `_CLEANUP_SECONDS` while new ones are written."""
_CLEANUP_SECONDS: Final = 60
_UNUSED_SECONDS: Final = 14 * _DAY_SECONDS
"""How long a rendering is kept after its last use."""
_NONCE_BYTES: Final = 12


class Rendered(NamedTuple):
    """The result of a program: its output, or its error output if it ``has_failed``."""

    output: bytes
    has_failed: bool = False


class CacheEntry(NamedTuple):
    """The file for one result: 1 for a failure or 0, and then the output, encrypted with the ``secret``.

    A result can contain Secrets, and the cache outlives their files and is often uploaded to a CI system. The secret is
    derived from the inputs and stored nowhere, so only someone who could compute the result can read it.
    """

    path: Path
    secret: bytes

    def read(self) -> Rendered | None:
        """Return the stored result, or None if it is missing, damaged, or a failure that is older than a day."""
        with contextlib.suppress(OSError):
            content = _decrypt(self.secret, self.path.read_bytes())
            if content is None:
                return None
            if not content.startswith(b"1"):
                self.path.touch()
                return Rendered(content[1:])
            if _age(self.path) < _DAY_SECONDS:
                return Rendered(content[1:], has_failed=True)
        return None

    def write(self, result: Rendered) -> Rendered:
        """Store and return a result. A failure that quotes a system error, such as a full disk, is not stored."""
        if not (result.has_failed and _quotes_system_error(result.output)):
            content = b"%d%b" % (result.has_failed, result.output)
            _write(self.path, _encrypt(self.secret, content))
            _remove_unused(self.path.parent)
        return result


class Cache:
    """The cache for reading some ``checkouts``.

    If the user's cache directory lies in one of them or in any git repository, a pull request could add entries to
    it. A temporary directory then takes its place, as it does if the user cannot write the directory or another user
    can. Create the cache before forking, so that all processes share that directory.
    """

    def __init__(self, checkouts: Iterable[Path] = ()) -> None:
        self.root = _user_directory(checkouts) or Path(_temporary_directory().name)

    def path(self, section: str, *key: bytes) -> Path:
        """Return the path for a key in the subdirectory ``section``, and create that subdirectory."""
        _make_directory(self.root / section)
        return self.root / section / _digest(*key).hex()

    def entry(self, *key: bytes) -> CacheEntry:
        """Return the entry for a result. ``key`` must include every input that the result depends on."""
        secret = _digest(b"secret", *key)
        return CacheEntry(self.path("results", secret), secret)

    def read_yaml(self, text: bytes, *, only_crds: bool = False) -> documents.ParsedYaml:
        """Parse a document as `documents.read_yaml` does. A large one, such as a CRD, is parsed only once.

        With ``only_crds``, no other document is stored.
        """
        if len(text) < MIN_YAML_BYTES:
            return documents.read_yaml(text)
        entry = self.entry(installation(), text)
        if stored := entry.read():
            return cast("documents.ParsedYaml", marshal.loads(stored.output))  # noqa: S302 (only the user can write it)
        parsed = documents.read_yaml(text)
        if not only_crds or (isinstance(parsed[0], dict) and is_crd(parsed[0])):
            entry.write(Rendered(marshal.dumps(parsed)))
        return parsed

    def download(self, url: str, *, missing_ok: bool = False) -> bytes:
        """Return the content at a URL, which is downloaded at most once a day. With ``missing_ok``, 404 means empty.

        If the download fails, older content is returned. Raises `NoInput` if there is none.
        """
        path = self.path("downloads", url.encode(errors="replace"))
        with contextlib.suppress(OSError):
            if _age(path) < _DAY_SECONDS:
                return path.read_bytes()
        try:
            content = sources.download(url)
        except NoInput as error:
            if missing_ok and isinstance(error, sources.NotFound):
                content = b""
            elif path.is_file():
                return path.read_bytes()
            else:
                raise
        _write(path, content)
        return content


def of_working_directory() -> Cache:
    """Return the cache for reading the checkout that the working directory is in."""
    return Cache([files.Checkout.around(".").root])


@cache
def installation() -> bytes:
    """Return a cache key that changes when crdkit is upgraded. This is faster than reading the package's version."""
    return os.fsencode(f"{__file__} {Path(__file__).stat().st_mtime_ns}")


def _quotes_system_error(message: bytes) -> bool:
    """Return whether a message has the text of an ``errno``, such as "no space left on device"."""
    lowered = message.decode(errors="replace").lower()  # Go has the C library's texts, in lower case.
    return any(os.strerror(number).lower() in lowered for number in errno.errorcode)


def _write(path: Path, content: bytes) -> None:
    """Replace a cache file atomically. If it cannot be written, the next run repeats the work."""
    with contextlib.suppress(OSError):
        own_files.write(path, content, own_files.ANY)


def _user_directory(checkouts: Iterable[Path]) -> Path | None:
    """Return the user's cache directory, if there is one that can be written and trusted."""
    try:
        root = default_cache_directory()
    except NoHomeDirectory:
        return None
    if _is_in_checkout(root, checkouts) or not _make_directory(root) or SYSTEM.is_shared_directory(root):
        return None
    return root


def _is_in_checkout(directory: Path, checkouts: Iterable[Path]) -> bool:
    roots = [files.real(root) for root in checkouts]
    for path in (files.absolute(directory), files.real(directory)):
        if files.Checkout.around(path).is_repository or any(map(path.is_relative_to, roots)):
            return True
    return False


def _make_directory(path: Path) -> bool:
    """Create a directory and return whether it is writable. It is private, since a download may need a login."""
    try:
        for directory in (*reversed(path.parents), path):  # With parents=True, the umask would decide their modes.
            if not directory.is_dir():
                directory.mkdir(mode=0o700, exist_ok=True)
    except OSError:
        return False
    return os.access(path, os.W_OK)


@cache
def _temporary_directory() -> tempfile.TemporaryDirectory[str]:
    """Return a directory that is removed when the process exits."""
    import atexit  # noqa: PLC0415 (rarely needed)

    directory = tempfile.TemporaryDirectory(prefix="crdkit-cache-", ignore_cleanup_errors=True)
    atexit.register(directory.cleanup)
    return directory


def _digest(*parts: bytes) -> bytes:
    digest = hashlib.sha256()
    for part in parts:
        digest.update(b"%d:" % len(part))
        digest.update(part)
    return digest.digest()


def _encrypt(secret: bytes, content: bytes) -> bytes:
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM  # noqa: PLC0415 (start-up time)

    nonce = os.urandom(_NONCE_BYTES)  # A chart with random values renders differently from the same inputs.
    return nonce + AESGCM(secret).encrypt(nonce, content, None)


def _decrypt(secret: bytes, stored: bytes) -> bytes | None:
    """Return the content that `_encrypt` was given, or None if its result has been damaged."""
    from cryptography.exceptions import InvalidTag  # noqa: PLC0415 (start-up time)
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM  # noqa: PLC0415 (start-up time)

    if len(stored) < _NONCE_BYTES:
        return None
    try:
        return AESGCM(secret).decrypt(stored[:_NONCE_BYTES], stored[_NONCE_BYTES:], None)
    except InvalidTag:
        return None


def _age(path: Path) -> float:
    return time.time() - path.stat().st_mtime


def _remove_unused(directory: Path) -> None:
    """Delete the entries that have not been used for a long time, and the least recently used that are too many."""
    marker = directory / "last-cleanup"
    with contextlib.suppress(OSError):  # Another process may be doing the same.
        if marker.exists() and _age(marker) < _CLEANUP_SECONDS:
            return
        marker.touch()
        size = 0
        for entry in sorted(directory.iterdir(), key=_age):
            size += entry.stat().st_size
            if size > MAX_RESULT_BYTES or _age(entry) > _UNUSED_SECONDS:
                entry.unlink()
