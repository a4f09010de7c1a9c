"""Implements server-side apply and maintains ``metadata.managedFields``.

The layout follows Kubernetes' structured-merge-diff library. `fieldpath` has sets of field paths, `typed` compares
and merges objects according to their schema, `updater` moves ownership between field managers, and `manager` is the
entry point. See https://kubernetes.io/docs/reference/using-api/server-side-apply/.
"""
