"""``crdkit versions migrate-storage``: makes a cluster independent of the old versions of a CRD.

The migration uses the Kubernetes API alone, so it needs no access to etcd or to the conversion webhook, and it changes
neither the CRD's ``spec`` nor its webhook. The command runs these stages:

1. `qualify` checks the objects with dry runs. `lost_values` compares each with its response. `carried_fields` asks the
   webhook about the fields that have zeros, and `added_values` about those that gain a value. `watch_cache` then makes
   the server forget its earlier conversions.
2. `save` writes the objects to a file.
3. `write` patches each object, which stores it again. The patch has the managedFields from `managers`, and the
   annotation from `last_applied`.
4. `repair` moves the ownerReferences of the children.
5. *Verify* looks for what still depends on an old version, with the table of `crdkit.checkers.dependents`.
6. `trim` removes the old versions from the CRD's ``status.storedVersions``.

Without a webhook, the paths in managedFields usually stay the same; `managers.merge_types` finds the exceptions. If
they may differ, `object_fields` lists the fields of the object, and `probes` changes each field in a dry run to see
which old fields change with it. `managers.sources` removes the side effects from these observations, and
`managers.ownership` gives each field to the managers of its sources.

The modules use these terms:

- An *entry* is an item of ``metadata.managedFields``: the fields that one field manager owns, in one API version.
- The *new version* is the version in which the migration writes. That is the storage version, if it is served. An *old
  entry* names neither the new version nor the storage version, and an *old field* is a field in an old entry.
- A `Path` names a field as managedFields do, such as ``("f:spec", "f:ports", 'k:{"name":"http"}')``. A `FieldSet` is a
  tree of such paths.
- The *sources* of a field are the old fields that it is converted from. If a webhook renames ``spec.size`` to
  ``spec.replicas``, the source of ``spec.replicas`` is ``spec.size``.
- An object or a list is *granular* if its parts can have different managers, and otherwise *atomic*. An *item* is a
  list item or a map entry. A *container* is a granular field that is no item, such as ``spec``.
"""
