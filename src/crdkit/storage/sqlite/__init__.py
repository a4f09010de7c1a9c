"""A durable store in one SQLite file, with a row per revision and group commit."""

from crdkit.storage.sqlite.driver import SqliteDriver

__all__ = ["SqliteDriver"]
