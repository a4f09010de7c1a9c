"""Checks what no single request to a server would show: how the objects of the input fit together.

Each module takes the steps of a plan and yields findings, without a server. `definitions` finds objects that are
defined twice, and custom resources that Helm would install before their CRD. `hook_order` finds the hooks that
run before an object that they need (`pod_needs`) exists. `cluster_needs` and `release_needs` find what a live
cluster lacks for an object, and for Helm's record of a release.

Other references between built-in objects, such as from a Deployment to a ConfigMap, are not checked.
"""
