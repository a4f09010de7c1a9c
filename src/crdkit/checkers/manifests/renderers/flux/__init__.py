"""Renders what Flux Kustomizations and HelmReleases deploy.

Each field of their specs is read in one place, according to what it changes:

- A Kustomization's build, as ``namePrefix`` and ``patches`` do: `kustomize.edits.changes_of`.
- Its variables: `post_build`.
- A HelmRelease's chart, values, flags or post-renderers: `helm_releases`.
- The files of a source: `sources`.
- How objects are applied, as ``force`` does: the ``sync_options`` of their `Origin`, which `validate.delivery` reads.
- Which objects must exist or be ready, as ``dependsOn`` does: `validate.relations.references`.
"""
