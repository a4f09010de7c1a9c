"""Versioned key-value storage in memory, SQLite or etcd, and the watch cache in front of it."""
