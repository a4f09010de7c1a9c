"""A durable store in one SQLite file. Each write adds a row, and concurrent writes share a transaction."""

from crdkit.apiserver.storage.sqlite.driver import SqliteDriver

__all__ = ["SqliteDriver"]
