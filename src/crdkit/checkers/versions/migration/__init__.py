"""``crdkit versions migrate-storage``: rewrites the objects of a cluster in their storage version."""
