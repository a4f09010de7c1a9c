"""Server-side apply and ``metadata.managedFields``, in the layers of structured-merge-diff.

`fieldpath` has sets of field paths, `typed` has the operations on values with a schema, `updater` moves ownership
between field managers, and `manager` is the interface for the write pipeline.
See https://kubernetes.io/docs/reference/using-api/server-side-apply/.
"""
