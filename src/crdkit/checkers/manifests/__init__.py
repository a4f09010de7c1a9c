"""Reads Kubernetes objects from files and repositories, with their line numbers. Start with `loading.load`.

Local files are listed in a `Tree`, and then go through five stages. Each is a module of the package `stages`:

1. `discovery`, from the `Tree` to a `Discovery`: sort the files into charts, kustomizations and plain manifests.
2. `planning`, from the `Discovery` or a Flux or Argo CD object to each `Build`: describe what to render.
3. `rendering`, from a `Build` to its `Outcome`: run Helm or kustomize.
4. `attribution`, from an `Outcome` to a `BuildResult`: find the file and line of each object or failure.
5. `accounting`, from all results to `Manifests`: give a reason for each file that no build has used.

A result can contain Flux or Argo CD objects that deploy more, so `stages.rounds` repeats stages 2 to 4 until there are
none left. Such an object is called an owner. The package `renderers` has the code that is specific to each tool.
"""
