"""The exceptions for storage failures, such as a full disk, a corrupt database or an unreachable etcd."""


class StorageError(Exception):
    """The base class of storage failures.

    A write that fails has changed nothing, unless it raises the subclass `Unavailable`: then the outcome is unknown.
    """


class DirectoryInUse(StorageError):
    """Another process holds the lock on the data directory."""


class DiskFull(StorageError):
    """There is no space for the write. Writes succeed again once space is freed."""


class ReadOnly(StorageError):
    """The store's files are not writable."""


class Corrupted(StorageError):
    """The store file or a stored value is corrupt."""


class UnknownFormat(StorageError):
    """A store or a backup was written by a newer crdkit, in a format that this version cannot read."""

    def __init__(self, store: object, found: int | str, newest: int) -> None:
        super().__init__(f"{store} has format {found}: this crdkit reads up to {newest}, use a newer one")


class Unavailable(StorageError):
    """A remote store did not respond in time. A write may or may not have been committed."""


class StorageClosed(StorageError):
    """The store has been closed."""

    def __init__(self) -> None:
        super().__init__("the store is closed")
