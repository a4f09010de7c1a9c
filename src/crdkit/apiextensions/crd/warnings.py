"""The warnings returned when a CRD is created or updated."""

from collections.abc import Iterator

from crdkit.apiextensions.crd.schemas import all_nodes
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion


class FormatWarning(str):
    """The text of a warning about a format that the server does not recognize."""

    __slots__ = ()


def create_warnings(crd: JsonObject, *, kube: KubeVersion) -> list[str]:
    """Return the API warnings for a new CRD: unrecognized formats, and sets whose items are not scalars."""
    nodes = [node for node in all_nodes(crd) if "format" in node or "x-kubernetes-list-type" in node]
    unknown_formats = _format_warnings(nodes, kube) if kube.has(Feature.UNKNOWN_FORMAT_WARNINGS) else ()
    set_warnings = _set_warnings(nodes) if kube.has(Feature.NON_SCALAR_SET_WARNINGS) else ()
    return list(dict.fromkeys((*unknown_formats, *sorted(set_warnings))))


def update_warnings(new: JsonObject, old: JsonObject, *, kube: KubeVersion) -> list[str]:
    """Return the warnings for an updated CRD that did not already apply to the old one."""
    existing = set(create_warnings(old, kube=kube))
    return [warning for warning in create_warnings(new, kube=kube) if warning not in existing]


def _format_warnings(nodes: list[JsonObject], kube: KubeVersion) -> Iterator[str]:
    """Yield a warning for each format in some schema nodes that the server does not recognize."""
    from crdkit.apiextensions.schema.formats.recognized import is_recognized  # noqa: PLC0415 (keeps start-up fast)

    for node in nodes:
        name, type_ = node.get("format"), node.get("type", "")
        if kube.has(Feature.FORMAT_WARNINGS_IGNORE_TYPE):
            type_ = "string"
        if name and (type_ == "string" or kube.has(Feature.TYPED_FORMATS)) and not is_recognized(name, type_, kube):
            yield FormatWarning(f"unrecognized format {fmt.quote(name)}")


def _set_warnings(nodes: list[JsonObject]) -> Iterator[str]:
    for node in nodes:
        items = node.get("items") if node.get("x-kubernetes-list-type") == "set" else None
        if isinstance(items, dict) and items.get("type") in ("object", "array"):
            yield (
                f'x-kubernetes-list-type: set for items of type "{items["type"]}" '
                "is not supported by server-side apply or CEL validation rules"
            )
