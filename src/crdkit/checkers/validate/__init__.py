"""Validates the manifests of a repository by applying them to API servers in memory, for ``crdkit validate``.

The input is the objects that `checkers.manifests` has read or rendered, and optionally the *existing* objects of
``--against``: files, a git revision (the *base*), or a cluster (`live`). The result is a `Report`. `pipeline` does the
rendering, calls `validator` for each Kubernetes version, and merges the reports (`versions`). `validator` takes these
steps:

1. `plan` makes a *step* of each manifest, adds the missing CRDs (`crd_sources`), and puts the steps in order.
2. `overlays` decides which objects share a cluster, and `updates` which existing object each manifest updates.
3. `relations` checks what no single request shows, such as a hook that needs an object which comes later, or a
   Namespace that the live cluster lacks.
4. `batches` divides the clusters' steps among processes. Each batch gets a new server.
5. `runner` applies the steps of a batch and reports the responses. `sender` sends each manifest as its deploy tool
   would (`delivery`, `releases`), guesses its unknown values (`unknown_values`), and tries a workload's first pod
   (`pods`, `workloads`). `assumptions` finds the uncertain errors, and `gate_hints` those that a feature gate causes.
   `quota_usage` charges the objects to a live cluster's quotas, in the order in which they are sent.

These terms are used throughout:

- *Context* is the objects that affect whether other objects are valid: CRDs, Namespaces, admission policies with their
  bindings and parameters, LimitRanges, and classes such as PriorityClasses. Context is stored first.
- An *ordinary* object is any other, such as a Deployment. It is sent as a dry run.
- An *overlay* is a kustomization or a chart, such as ``overlays/prod``. It is checked as a cluster of its own. A
  *plain* manifest is a file that no overlay includes.
- An *assumption* is something that rendering had to make up or could not know, such as a Helm value that a chart
  requires from its user. An error that may depend on an assumption is reported as a warning.

No controller runs and no webhook is called, so nothing that those would do or reject is found. `applier` is not part of
this: it sends manifests to the running server of ``crdkit run``, ``crdkit ui`` and ``crdkit explore``.
"""
