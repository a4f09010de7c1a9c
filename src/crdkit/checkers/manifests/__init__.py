"""Reads Kubernetes objects from files and repositories, with their line numbers. Start with `loading.load`.

Local files are listed in a `Tree`, which parses each of them at most once (`documents`). Three modules of the package
`stages` then turn the tree into `Manifests`:

1. `discovery` finds the charts, kustomizations and plain manifests, and returns a `Build` for each.
2. `rendering` runs Helm or kustomize for the builds, and finds the file and line of each object or failure.
3. `accounting` collects the objects, and gives a reason for each file that no build has used.

The package `renderers` has the code that is specific to Helm and kustomize. What Flux or Argo CD would deploy is not
rendered here (`gitops`). Other tools do that, and their output is read as a stream (`streams`).
"""
