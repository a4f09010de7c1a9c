"""Rewrites v1beta1 CRD schemas into the structural form that v1 requires, for example by adding missing types."""

from collections.abc import Iterator
from typing import Any, Final

from ruamel.yaml.comments import CommentedMap

from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, ROOT, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.checkers.report.findings import field_label
from crdkit.checkers.versions.upgrade.trees import fields

PRESERVE: Final = "x-kubernetes-preserve-unknown-fields"
INT_OR_STRING: Final = "x-kubernetes-int-or-string"
EMBEDDED: Final = "x-kubernetes-embedded-resource"
_NON_CONSTRAINTS: Final = frozenset(("description", "title", "example", "externalDocs", "nullable"))
"""The keywords that restrict no value. A schema with only these keywords accepts anything."""


@record
class Note:
    """A message about a CRD's upgrade to v1. ``needs_action`` marks a problem that the user must fix by hand."""

    message: str
    needs_action: bool = False


def make_structural(schema: Any, notes: list[Note], *, keep_unknown: bool) -> None:
    """Add the types that v1 requires to a v1beta1 schema, in place, and describe the changes in ``notes``.

    ``keep_unknown`` also sets x-kubernetes-preserve-unknown-fields on every object in it.
    """
    marked: list[str] = []
    typed: list[str] = []
    for node, path, is_metadata in _nodes(schema, ROOT, is_resource=True):
        _merge_int_or_string(node)
        if _infer_type(node):
            typed.append(field_label(path) if path else "the root")
        if keep_unknown and not is_metadata and _would_be_pruned(node):
            node[PRESERVE] = True
            marked.append(field_label(path) if path else "the root")
    if typed:
        notes.append(Note(f"inferred the type that v1 requires (other types are now rejected) at {abbreviate(typed)}"))
    if marked:
        notes.append(Note(f"kept unknown fields with {PRESERVE} (use --prune to drop them) at {abbreviate(marked)}"))


def _nodes(
    node: Any, path: FieldPath, *, is_resource: bool = False, is_metadata: bool = False
) -> Iterator[tuple[Any, FieldPath, bool]]:
    """Walk a schema, yielding ``(node, field path, is_metadata)`` for the given node and the fields and items below it.

    ``is_metadata`` is true for the ``metadata`` field of the custom resource or of an embedded resource.
    The nodes are YAML with comments, which is edited in place and need not be a structural schema yet.
    """
    if not isinstance(node, CommentedMap):
        return
    yield node, path, is_metadata
    for name, child in fields(node.get("properties")).items():
        has_metadata = name == "metadata" and (is_resource or bool(node.get(EMBEDDED)))
        yield from _nodes(child, path / str(name), is_metadata=has_metadata)
    yield from _nodes(node.get("items"), path / ANY_ITEM)
    yield from _nodes(node.get("additionalProperties"), path / ANY_KEY)


def _merge_int_or_string(node: Any) -> None:
    """Replace ``anyOf: [{type: integer}, {type: string}]`` in a schema node with x-kubernetes-int-or-string.

    The same is done for ``oneOf``.
    """
    for combinator in ("anyOf", "oneOf"):
        branches = node.get(combinator)
        if "type" in node or not isinstance(branches, list):
            continue
        if sorted(str(branch) for branch in map(_only_type, branches)) == ["integer", "string"]:
            del node[combinator]
            node[INT_OR_STRING] = True


def _only_type(branch: Any) -> Any:
    """Return the type of a branch such as ``{type: string}``, or None if it has other keywords, which must be kept."""
    return branch.get("type") if isinstance(branch, dict) and set(branch) == {"type"} else None


def _infer_type(node: Any) -> bool:
    """Fill in a schema node's missing ``type`` if it can be inferred, and return whether that happened.

    For example, ``items`` implies ``array``. A node that accepts any value gets x-kubernetes-preserve-unknown-fields
    instead of a type.
    """
    if node.get("type") or node.get(INT_OR_STRING) or node.get(PRESERVE):
        return False
    if not node.keys() - _NON_CONSTRAINTS:
        node[PRESERVE] = True
        return False
    if not node.keys() & {"properties", "additionalProperties", "items"}:
        return False
    node.insert(0, "type", "object" if node.keys() & {"properties", "additionalProperties"} else "array")
    return True


def _would_be_pruned(node: Any) -> bool:
    """Return whether a schema node describes an object whose undeclared fields would be pruned under a v1 CRD."""
    return node.get("type") == "object" and not node.get("additionalProperties") and not node.get(PRESERVE)
