"""Reads Kubernetes objects from files and repositories, with their line numbers. Start with `loading.load`.

| Package | Job |
|---|---|
| `find` | Lists the files that a path, a pattern, a URL or a git revision names, within the checkout |
| `render` | Turns those files into objects, with Helm and kustomize where they need it |
| `parse` | Turns text into `Document` records, and reads what one object says about itself. The others build on it |

`render` lists the files in a `Tree`, which parses each of them at most once. Its `stages` turn that into `Manifests`:

1. `discovery` finds the charts, kustomizations and plain manifests, and returns a `Build` for each.
2. `rendering` runs Helm or kustomize for the builds, and finds the file and line of each object or failure.
3. `accounting` collects the objects, and gives a reason for each file that no build has used.

What Flux or Argo CD would deploy is not rendered here (`parse.gitops`). Other tools do that, and their output is read
as a stream (`parse.streams`).
"""
