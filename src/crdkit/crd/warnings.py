"""The warnings returned when a CRD is created or updated."""

from __future__ import annotations

from crdkit.crd.schemas import all_nodes
from crdkit.gocompat import fmt
from crdkit.meta.features import Feature
from crdkit.meta.types import JsonObject
from crdkit.meta.version import KubeVersion


def create_warnings(crd: JsonObject, *, kube: KubeVersion) -> list[str]:
    """Return one warning for each distinct format in a CRD's schemas that will not be validated."""
    if not kube.has(Feature.UNKNOWN_FORMAT_WARNINGS):
        return []
    from crdkit.schema.formats.recognized import is_recognized  # noqa: PLC0415 (keeps start-up fast)

    formats = ((node["format"], node.get("type", "")) for node in all_nodes(crd) if node.get("format"))
    unrecognized = dict.fromkeys(name for name, type_ in formats if not is_recognized(name, type_, kube))
    return [f"unrecognized format {fmt.quote(name)}" for name in unrecognized]


def update_warnings(new: JsonObject, old: JsonObject, *, kube: KubeVersion) -> list[str]:
    """Return the warnings for an updated CRD that did not already apply to the old one."""
    existing = set(create_warnings(old, kube=kube))
    return [warning for warning in create_warnings(new, kube=kube) if warning not in existing]
