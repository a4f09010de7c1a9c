"""Decides which APIs a chart finds in ``.Capabilities.APIVersions``."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.checkers.manifests.identity import builtin_groups, defined_kind, served_versions
from crdkit.checkers.manifests.renderers.helm.charts import Chart
from crdkit.checkers.manifests.tree import Tree


def apis(tree: Tree, chart: Chart) -> tuple[list[str], list[str]]:
    """Return the APIs that the cluster is known to serve, and the custom APIs that a chart names and that may exist.

    Each is ``group/version`` or ``group/version/Kind``.
    """
    quoted = chart.quoted_apis
    groups = {_group(api) for api in quoted} - builtin_groups()
    custom = set(_custom_apis(tree, groups)) if groups else set()
    known = custom | {api.rpartition("/")[0] for api in custom} | _built_in_apis(tree.options.kube)
    # If a CRD says which versions are served, the others are not.
    defined = {_group(api) for api in custom} | set(map(_without_version, custom))
    possible = [api for api in quoted - known if _group(api) in groups and _without_version(api) not in defined]
    return sorted(known), sorted(possible)


def _custom_apis(tree: Tree, groups: set[str]) -> Iterator[str]:
    """Yield ``group/version/Kind`` for the CRDs of some API groups, in ``--crds`` and in files outside charts."""
    if tree.crds is not None:
        yield from tree.crds.apis(groups)
    # If the cluster's CRDs are known, a CRD in another file, such as a copy of the chart's own, is not one of them.
    if tree.options.installed_crds is not None:
        return
    for crd in tree.input_objects:
        kind = defined_kind(crd.value)
        if kind.group in groups and crd.value.get("kind") == "CustomResourceDefinition":
            yield from (f"{api_version}/{kind.kind}" for api_version in served_versions(crd.value))


@cache
def _built_in_apis(kube: KubeVersion) -> frozenset[str]:
    kinds = all_kinds(kube)
    return frozenset(api for kind in kinds for api in (kind.api_version, f"{kind.api_version}/{kind.kind}"))


def _group(api: str) -> str:
    return api.partition("/")[0]


def _without_version(api: str) -> str:
    """Return ``group`` or ``group/Kind``."""
    return "/".join(api.split("/")[::2])
