"""``crdkit versions migrate-storage``: rewrites the objects of a cluster in their storage version.

An old version can be removed from a CRD only when no object is stored in it, and no managedFields entry names it. The
migration gets there through the Kubernetes API alone, so it needs no access to etcd or to the conversion webhook:

1. `crds` lists the objects, and `migrator` checks each with dry runs before it writes any. `lost_values` finds the
   values that the conversion would lose or change, and `forgotten_zeros` those that only seem to be kept. An object is
   read by itself only if its listed copy is outdated. `watch_cache` first makes the server forget its conversions.
2. `entry_conversion` converts the managedFields of each object, so that every field manager keeps its fields. Without a
   webhook, the paths usually stay the same; `merge_types` finds the exceptions.
3. If the paths may differ, `object_fields` lists the fields of the object, and `probes` changes each field in a dry run
   to see which old fields change with it. `sources` removes the side effects from these observations, and `ownership`
   gives each field to the managers of its sources.
4. `migrator` patches each object with its new managedFields (`managed_fields`), which also stores it again. At the end,
   it removes the old versions from the CRD's ``status.storedVersions``.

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

The migration changes neither the CRD's ``spec`` nor its webhook. If it cannot show that an object keeps its values and
field managers, it stops unless it is forced.
"""
