"""Rejects the keywords and keyword values that Kubernetes does not allow in the schema of a CRD, such as ``$ref``."""

import dataclasses
from collections.abc import Iterator
from typing import Final

from crdkit.apiextensions.schema.checks.list_types import check_list_and_map_types
from crdkit.apiextensions.schema.checks.rule_fields import check_rule_fields
from crdkit.apiextensions.schema.checks.rule_sites import Position, RuleSite
from crdkit.apiextensions.schema.error_limits import limit_errors
from crdkit.apiextensions.schema.structural import RESOURCE_FIELDS, Structural, is_unconstrained_scalar
from crdkit.apimachinery.meta.errors import FieldError, forbidden, invalid, not_supported
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion

_TYPES: Final = ("array", "boolean", "integer", "number", "object", "string")
_UNSUPPORTED: Final = {
    "id": False,
    "patternProperties": False,
    "definitions": False,
    "additionalItems": True,
    "dependencies": True,
    "$ref": True,
}
"""The unsupported keywords, and whether each is rejected even if it is empty."""
_OTHER_SCHEMAS: Final = frozenset(("not", "allOf", "oneOf", "anyOf", "definitions", "dependencies"))


@record
class _Context:
    """The restrictions that a schema node inherits from its ancestors.

    ``forbidden_defaults`` is the reason why no default may be set here, if any. ``uncorrelatable`` is the path of
    the ancestor, such as an atomic list, that prevents rules from using ``oldSelf``.
    """

    forbidden_defaults: str = ""
    inside_metadata: bool = False
    uncorrelatable: FieldPath | None = None

    def within_uncorrelatable(self, at: FieldPath) -> _Context:
        return self if self.uncorrelatable else _Context(self.forbidden_defaults, self.inside_metadata, at)


class KeywordChecks:
    """Checks the keywords of every node in a CRD's schema. The constructor runs the checks and fills ``errors``.

    Pass ``structural``, the parsed schema, to also collect the nodes that have CEL rules in ``sites``, children
    first, for compiling later. Nodes with a keyword error in or below them are not collected.
    """

    def __init__(self, schema: JsonObject, at: FieldPath, *, structural: Structural | None, kube: KubeVersion) -> None:
        self._error_count = 0
        self.sites: list[RuleSite] = []
        self._kube = kube
        root = RuleSite(structural, at, Position.ROOT, None, None) if structural else None
        self.errors = limit_errors(map(self._count, self._visit(schema, at, _Context(), root, is_root=True)), kube)

    def _count(self, error: FieldError) -> FieldError:
        self._error_count += 1
        return error

    def _visit(
        self, schema: JsonObject, at: FieldPath, context: _Context, site: RuleSite | None, *, is_root: bool = False
    ) -> Iterator[FieldError]:
        errors_before = self._error_count
        yield from _check_keywords(schema, at, context)
        if "additionalProperties" in schema:
            yield from self._visit_values(schema, at, context, site)
        if "properties" in schema:
            yield from self._visit_properties(schema, at, context, site, is_root=is_root)
        if "items" in schema:
            yield from self._visit_items(schema, at, context, site)
        if not _OTHER_SCHEMAS.isdisjoint(schema):
            for child, child_at in _other_schemas(schema, at):
                if not is_unconstrained_scalar(child):
                    yield from self._visit(child, child_at, context, None)
        yield from check_list_and_map_types(schema, at)
        if "x-kubernetes-validations" in schema:
            yield from check_rule_fields(schema, site.node if site else None, at, kube=self._kube)
            if site is not None and site.node.validations and self._error_count == errors_before:
                self.sites.append(site)

    def _visit_values(
        self, schema: JsonObject, at: FieldPath, context: _Context, site: RuleSite | None
    ) -> Iterator[FieldError]:
        values = schema.get("additionalProperties")
        if not isinstance(values, dict) or is_unconstrained_scalar(values):
            return
        if context.inside_metadata:  # Pruning such a default would be ambiguous.
            context = dataclasses.replace(
                context, forbidden_defaults="inside additionalProperties applying to object metadata"
            )
        child_at = at / "additionalProperties"
        node = site.node.values if site else None
        yield from self._visit(values, child_at, context, _child_site(node, child_at, Position.VALUES, site, context))

    def _visit_properties(
        self, schema: JsonObject, at: FieldPath, context: _Context, site: RuleSite | None, *, is_root: bool
    ) -> Iterator[FieldError]:
        if schema.get("x-kubernetes-map-type") not in (None, "granular", "atomic"):
            context = context.within_uncorrelatable(at)
        properties_at = at / "properties"
        for name, child in (schema.get("properties") or {}).items():
            if child and is_unconstrained_scalar(child):
                continue
            inner = context
            if name in RESOURCE_FIELDS and (is_root or schema.get("x-kubernetes-embedded-resource")):
                reason = f"in top-level {name}" if is_root else context.forbidden_defaults
                inner = _Context(reason, inside_metadata=True, uncorrelatable=context.uncorrelatable)
            child_at = properties_at.key(name)
            node = site.node.properties.get(name) if site else None
            yield from self._visit(
                child or {}, child_at, inner, _child_site(node, child_at, Position.PROPERTY, site, inner)
            )

    def _visit_items(
        self, schema: JsonObject, at: FieldPath, context: _Context, site: RuleSite | None
    ) -> Iterator[FieldError]:
        items = schema.get("items")
        if items is None or (isinstance(items, dict) and is_unconstrained_scalar(items)):
            return
        if schema.get("x-kubernetes-list-type") != "map":
            context = context.within_uncorrelatable(at)
        child_at = at / "items"
        if isinstance(items, dict):
            node = site.node.items if site else None
            yield from self._visit(items, child_at, context, _child_site(node, child_at, Position.ITEMS, site, context))
        elif isinstance(items, list):
            for index, item in enumerate(items):
                yield from self._visit(item or {}, child_at.index(index), context, None)


def _child_site(
    node: Structural | None, at: FieldPath, position: Position, parent: RuleSite | None, context: _Context
) -> RuleSite | None:
    return RuleSite(node, at, position, parent, context.uncorrelatable) if node and node.contains_rules else None


def _other_schemas(schema: JsonObject, at: FieldPath) -> Iterator[tuple[JsonObject, FieldPath]]:
    """Yield each subschema under not, allOf, oneOf, anyOf, definitions and dependencies, with its path."""
    if isinstance(negated := schema.get("not"), dict):
        yield negated, at / "not"
    for junctor in ("allOf", "oneOf", "anyOf"):
        for index, branch in enumerate(schema.get(junctor) or ()):
            yield branch or {}, (at / junctor).index(index)
    for keyword in ("definitions", "dependencies"):
        for name, child in (schema.get(keyword) or {}).items():
            if isinstance(child, dict):
                yield child, (at / keyword).key(name)


def _check_keywords(schema: JsonObject, at: FieldPath, context: _Context) -> Iterator[FieldError]:
    type_ = schema.get("type", "")
    if type_ and type_ not in _TYPES:
        yield not_supported(at / "type", type_, _TYPES)
    if type_ == "null":
        yield forbidden(at / "type", "type cannot be set to null, use nullable as an alternative")
    if context.forbidden_defaults and schema.get("default") is not None:
        yield forbidden(at / "default", f"must not be set {context.forbidden_defaults}")
    if not _UNSUPPORTED.keys().isdisjoint(schema):
        yield from _check_unsupported(schema, at)
    if isinstance(schema.get("items"), list) and schema["items"]:
        yield forbidden(at / "items", "items must be a schema object and not an array")
    if context.inside_metadata and schema.get("x-kubernetes-embedded-resource"):
        yield forbidden(at / "x-kubernetes-embedded-resource", "must not be used inside of resource meta")
    if schema.get("uniqueItems"):
        yield forbidden(
            at / "uniqueItems", "uniqueItems cannot be set to true since the runtime complexity becomes quadratic"
        )
    if schema.get("properties") and schema.get("additionalProperties") not in (None, True):
        yield forbidden(at / "additionalProperties", "additionalProperties and properties are mutual exclusive")
    if schema.get("x-kubernetes-preserve-unknown-fields") is False:
        yield invalid(at / "x-kubernetes-preserve-unknown-fields", False, "must be true or undefined")


def _check_unsupported(schema: JsonObject, at: FieldPath) -> Iterator[FieldError]:
    for keyword, even_empty in _UNSUPPORTED.items():
        value = schema.get(keyword)
        if value or (even_empty and value is not None):
            yield forbidden(at / keyword, f"{keyword} is not supported")
