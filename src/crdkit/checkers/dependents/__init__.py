"""Finds what depends on a version of a CRD in a cluster, for ``migrate-storage`` and ``diff --objects cluster:``.

A *place* is a field that can name a version, such as an ownerReference. `places` has the table of them. A *dependent*
is an object in which a place names a version that is going away, and `survey` lists a cluster to find the dependents.
"""
