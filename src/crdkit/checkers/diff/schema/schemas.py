"""Walks an old and a new schema side by side, and lists their differences.

A difference is *safe*, and so compatible, if every object that was valid stays valid. Otherwise it needs review, and
usually gets a `Probe`, which guides the search for an object that the difference breaks.

A change can also break an object indirectly. For example, a new default for ``spec.min`` violates the unchanged rule
``self.min <= self.max`` of ``spec`` if ``max`` is small. So the walk records the *altered* fields: those in which
validation may see another value or type than before, for the same request. A new default, type, list type or
``nullable`` alters a field, and so does its removal. Fields are tracked by their last name alone, which can confuse two
fields of the same name, but only so that fewer changes count as safe.
"""

from collections.abc import Callable, Iterator
from dataclasses import field, replace
from typing import Final

from crdkit.apiextensions.schema.list_types import is_set_of_objects
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, ROOT, STATUS, FieldPath, PathStep, Wildcard
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.checkers.cel_terms import OLD_SELF, SELF, Term, parse_term
from crdkit.checkers.diff.changes import Aspect, Difference, Probe, Verdict, compatible_if
from crdkit.checkers.diff.schema.constraints import Constraints, describe, show
from crdkit.checkers.diff.schema.rules import compare_rules
from crdkit.checkers.samples.hints import Hints
from crdkit.checkers.samples.nodes import ANY, Node

_UNKNOWN_FIELD: Final = "unknownField"
"""A made-up field name, with which a probe tests whether undeclared fields are pruned."""
_WIDER_TYPES: Final = {"integer": ("number", "int-or-string"), "string": ("int-or-string",)}
"""For a type, the other types that accept all its values."""
_CEL_FORMATS: Final = frozenset({"byte", "date", "date-time", "duration"})
"""The formats that give a string another type in CEL."""


def compare_schemas(old: Node, new: Node) -> list[Difference]:
    """Return the differences between the old and the new schema of a CRD version, ignoring descriptions."""
    return list(_Comparison(_with_type(old), _with_type(new), ROOT, ()).differences())


def _with_type(root: Node) -> Node:
    """Return a root schema with a type. A resource is an object, even if its schema does not say so."""
    return root.replace(type="object") if root.schema.embedded_resource and not root.schema.type else root


def type_name(schema: Structural) -> str:
    """Return a schema's type for messages, which may also be ``int-or-string`` or ``any``."""
    return "int-or-string" if schema.int_or_string else schema.type or "any"


@record(frozen=False)
class _Comparison:
    """Compares the old and the new schema of the field at ``path``, and of everything nested in it.

    ``ancestors`` and ``old_ancestors`` are the new and the old schemas of the field's parents, outermost first. They
    are needed because a change to the field can make a parent's CEL rule fail.
    """

    old: Node
    new: Node
    path: FieldPath
    ancestors: tuple[Node, ...]
    old_ancestors: tuple[Node, ...] = ()
    altered: set[str] = field(default_factory=set)
    """The names of the altered fields at or below ``path`` that the comparison has found so far."""

    def differences(self) -> Iterator[Difference]:
        """Yield the differences of this field, and then those of the fields in it.

        A wider type, such as number for integer, is safe for a scalar that no validation reads. A CEL rule could fail
        on the new type, and an object or a list could be pruned differently. After any other change of type, the
        remaining keywords are not compared, since they describe a different kind of value.
        """
        old, new = self.old.schema, self.new.schema
        if old is new:
            return
        if (before := type_name(old)) != (after := type_name(new)):
            self._mark_altered()
            is_wider = after in ("any", *_WIDER_TYPES.get(before, ()))
            is_wider_scalar = is_wider and before not in ("object", "array")
            safe = is_wider_scalar and not self._is_read_by_validation()
            # A wider type can only break the CEL rules that stay, so the example must not rely on a new constraint.
            widened = _with_common_rules(self.old, self.new).replace(type=new.type, int_or_string=new.int_or_string)
            probe = self._probe(widened if is_wider_scalar else None)
            message = f"type changed from {before} to {after}"
            yield Difference(self.path, compatible_if(safe), message, probe, aspect=Aspect.TYPE)
            if not is_wider:
                return
        yield from Constraints(self.old, self.new, self.path).differences()
        yield from self._representation(old, new)
        yield from self._topology(old, new)
        yield from self._required()
        # The nested fields are compared first, since `compare_rules` needs to know which of them are altered.
        below = [*self._fields(), *self._elements()]
        yield from compare_rules(self.old, self.new, self.path, self.altered, self._was_immutable)
        yield from below

    def _was_immutable(self) -> bool:
        """Return whether an old rule of a parent kept this field from changing.

        For ``spec.a.b``, that is ``self == oldSelf`` or ``self.a == oldSelf.a`` on ``spec``, for example. Adding
        ``self == oldSelf`` to the field itself then forbids nothing new.
        """
        for depth, ancestor in enumerate(self.old_ancestors):
            rules = {
                parse_term(rule["rule"]) for rule in ancestor.schema.validations if not rule.get("optionalOldSelf")
            }
            value: Term = SELF
            previous: Term = OLD_SELF
            for step in (*self.path[depth:], None):
                if rules & {("_==_", value, previous), ("_==_", previous, value)}:
                    return True
                value = "field", value, step
                previous = "field", previous, step
        return False

    def _mark_altered(self) -> None:
        """Record that validation may see another value or type in this field than with the old schema."""
        self.altered.update(self._last_name())

    def _last_name(self) -> set[str]:
        """Return the path's last field name as a set: ``{"ports"}`` for ``spec.ports[*]``, empty for the root."""
        return set([step for step in self.path if isinstance(step, str)][-1:])

    def _reader_depth(self, names: set[str]) -> int | None:
        """Return the depth of the outermost new schema along ``self.path`` whose validation may read one of ``names``.

        For example, if a CEL rule or ``oneOf`` mentions ``replicas``, the result for that name is 0 if the rule is on
        the root and 1 if it is on ``spec``. A rule can read the field itself, or its items and map values, without
        naming them. So any CEL rule or maxProperties on the field, or on a list or map directly around it, counts too.
        Returns None if no validation reads the fields.
        """
        for depth, node in enumerate((*self.ancestors, self.new)):
            only_elements = all(isinstance(step, Wildcard) for step in self.path[depth:])
            sees_elements = node.schema.validations or node.schema.max_properties is not None
            if names & node.hints.fields or (only_elements and sees_elements):
                return depth
        return None

    def _is_read_by_validation(self) -> bool:
        """Return whether a CEL rule or a keyword such as ``oneOf``, of this field or a parent, may read this field."""
        return self._reader_depth(self._last_name()) is not None

    def _probe(self, changed: Node | None = None, hints: Hints | None = None) -> Probe:
        """Return a `Probe`, which says what example would prove a change breaking: a value that the new schema rejects.

        ``changed`` is the old schema with just one change applied, such as a new list type. If it is given, it
        must reject the value too, so that the example demonstrates that particular change.
        """
        nodes = [changed, self.new] if changed else [self.new]
        return Probe(self.path, lambda value, _: not any(node.accepts(value) for node in nodes), hints or Hints())

    def _indirect_probe(self, names: set[str], path: FieldPath, keyword: str) -> Probe | None:
        """Return a `Probe` for an object that a change to the fields ``names`` breaks through a parent's validation.

        For example, a field's new default can violate a CEL rule or ``oneOf`` of its parent. Returns None if no
        validation reads the fields.

        A value of the parent must meet two conditions. First, only the parent's own rules, junctors or property counts
        reject it, so ``relaxed``, which lacks those, accepts it. Second, the change of ``keyword`` at ``path`` is to
        blame, and not another change. Two schemas test that, and either is enough. ``undone`` is the new schema with
        the old keyword, such as the old default, and must give fewer errors. ``alone`` is the old schema with the new
        keyword, and must reject the value.
        """
        depth = self._reader_depth(names)
        if depth is None:
            return None
        node = (*self.ancestors, self.new)[depth]
        relaxed = node.replace(
            validations=(), all_of=(), any_of=(), one_of=(), not_=None, min_properties=None, max_properties=None
        )
        old = (*self.old_ancestors, self.old)[depth]
        undone = Node(_copy_keyword(node.schema, old.schema, path[depth:], keyword), node.kube)
        alone = Node(_copy_keyword(_with_common_rules(old, node).schema, node.schema, path[depth:], keyword), node.kube)

        def violates(value: Json, _: Json) -> bool:
            errors = node.count_errors(value) if relaxed.accepts(value) else 0
            return errors > 0 and (undone.count_errors(value) < errors or not alone.accepts(value))

        return Probe(self.path[:depth], violates, node.hints)

    def _representation(self, old: Structural, new: Structural) -> Iterator[Difference]:
        """Yield changes to the keywords that affect how a value is stored or how CEL rules see it.

        These are ``default``, ``nullable``, ``format`` and ``x-kubernetes-embedded-resource``. Only becoming nullable
        can be safe: the new schema must accept a null, no default may have replaced the null before, and no validation
        may read the field, since a rule such as ``!has(self.a) || self.a > 0`` was written without nulls in mind.
        """
        is_field = self.path and isinstance(self.path[-1], str)  # the parent compares the defaults of its fields
        if not is_field and not deep_equal(old.default, new.default):
            self._mark_altered()
            yield Difference(
                self.path, Verdict.REVIEW, describe("default", old.default, new.default), affects_storage=True
            )
        if old.nullable and not new.nullable:
            self._mark_altered()
            probe = Probe(self.path, values=(None,))
            yield Difference(self.path, Verdict.REVIEW, "no longer nullable", probe, aspect=Aspect.NULLABLE)
        elif new.nullable and not old.nullable:
            # A null used to be dropped or defaulted. Now the null is kept, and has to pass validation.
            self._mark_altered()
            safe = self.new.accepts(None) and not (old.has_default or self._is_read_by_validation())
            probe = Probe(self.path, lambda value, _: value is None, values=(None,))
            yield Difference(
                self.path,
                compatible_if(safe),
                "now nullable",
                None if safe else probe,
                affects_storage=old.has_default,
                aspect=Aspect.NULLABLE,
            )
        if old.format != new.format and _CEL_FORMATS & {old.format, new.format} and self._is_read_by_validation():
            self._mark_altered()
            message = "the format changes the type that CEL rules see"
            yield Difference(
                self.path, Verdict.REVIEW, message, self._indirect_probe(self._last_name(), self.path, "format")
            )
        if old.embedded_resource != new.embedded_resource:
            message = describe("x-kubernetes-embedded-resource", old.embedded_resource, new.embedded_resource)
            yield Difference(self.path, Verdict.REVIEW, message)

    def _topology(self, old: Structural, new: Structural) -> Iterator[Difference]:
        """Yield a change to a field's list type, list map keys or map type, which control server-side apply.

        It always needs review, since field managers then own different parts of the value, as when Gateway API 0.7 made
        a selector atomic. A list that becomes a set or a map also rejects duplicates, which the probe looks for.
        """
        if (before := merge_type(old)) != (after := merge_type(new)) and old.type == new.type:
            self._mark_altered()  # In CEL, sets and maps are equal in any order.
            keyword = "list type" if old.type == "array" else "map type"
            changed = self.old.replace(list_type=new.list_type, list_map_keys=new.list_map_keys, validations=())
            probe = self._probe(changed, Hints({*old.list_map_keys, *new.list_map_keys}))
            effect = "which affects server-side apply"
            if is_set_of_objects(new):
                effect = "but server-side apply supports only sets of scalars"
            yield Difference(
                self.path,
                Verdict.REVIEW,
                f"{keyword} changed from {before} to {after}, {effect}",
                probe if new.list_type in ("set", "map") else None,
                affects_storage=True,
                aspect=Aspect.TOPOLOGY,
            )

    def _required(self) -> Iterator[Difference]:
        """Yield the fields of this object that a client must now send, or no longer has to send.

        `Node.required` leaves out required fields with a default, since the server fills those in.
        """
        old, new = self.old, self.new
        for name in new.required:
            if name not in old.required:
                probe = Probe(self.path, _lacks(name), Hints({name, *old.hints.fields}, old.hints.constants))
                yield Difference(self.path / name, Verdict.REVIEW, "now required", probe, aspect=Aspect.REQUIRED)
        for name in old.required:
            if name not in new.required and new.child(name):
                yield Difference(self.path / name, Verdict.COMPATIBLE, "no longer required", aspect=Aspect.REQUIRED)
        if not self.path and "status" in set(new.schema.required) - {*old.schema.required, *new.required}:
            # The status subresource removes even a defaulted status from a create.
            yield Difference(STATUS, Verdict.REVIEW, "now required", Probe(ROOT, _lacks("status")))

    def _fields(self) -> Iterator[Difference]:
        """Yield the removed and the added fields of this object, and the differences within the fields that stay.

        An added field that is required or has a default is reported by `_required` or `_default` instead.
        """
        for name in self.old.properties | self.new.properties:
            old, new, path = self.old.child(name), self.new.child(name), self.path / name
            if new is None:
                self.altered.add(name)
                yield Difference(path, Verdict.REVIEW, "field removed", Probe(path), aspect=Aspect.REMOVAL)
                continue
            if old is not None:
                yield from self._descend(name, old, new)
            elif name not in self.new.required and not new.schema.has_default:
                yield Difference(path, Verdict.COMPATIBLE, "field added", aspect=Aspect.ADDITION)
            yield from self._default(name)

    def _default(self, name: str) -> Iterator[Difference]:
        """Yield a change to the default of the field ``name``. It needs review, unless clients had to set the field.

        For example, Flux's source-controller 1.1 made a required field of GitRepository optional with a default. That
        is compatible, since every existing object has its own value.
        """
        old, new = (node.schema.properties.get(name, ANY).default for node in (self.old, self.new))
        if deep_equal(old, new):
            return
        path, message = self.path / name, describe("default", old, new)
        if self.old.child(name) is None:
            message = f"field added with the default {show(new)}"
        if name in self.old.required:  # every valid object sets the field itself
            yield Difference(path, Verdict.COMPATIBLE, message, aspect=Aspect.DEFAULT)
        else:
            self.altered.add(name)
            probe = self._indirect_probe({name}, path, "default")
            yield Difference(path, Verdict.REVIEW, message, probe, affects_storage=True, aspect=Aspect.DEFAULT)

    def _elements(self) -> Iterator[Difference]:
        """Yield the differences in a list's items, and in a map's values or an object's undeclared fields."""
        old, new = self.old, self.new
        if old.items and new.items:
            yield from self._descend(ANY_ITEM, old.items, new.items)
        elif new.items and type_name(old.schema) == "any":
            yield Difference(self.path, Verdict.REVIEW, "a schema for list items was added")
        if old.values and new.values:
            yield from self._descend(ANY_KEY, old.values, new.values)
        elif old.values:
            self._mark_altered()
            probe = Probe(self.path / _UNKNOWN_FIELD)
            message = "fields other than the properties are no longer kept"
            yield Difference(self.path, Verdict.REVIEW, message, probe, aspect=Aspect.REMOVAL)
        elif new.values and old.schema.type == "object":
            yield Difference(self.path, Verdict.COMPATIBLE, "fields other than the properties are now kept")
        elif new.schema.additional_properties is False and old.schema.additional_properties is None:
            yield Difference(self.path, Verdict.REVIEW, "unknown fields are now rejected instead of pruned")

    def _descend(self, step: PathStep, old: Node, new: Node) -> Iterator[Difference]:
        """Yield the differences of the child at ``step``, and add its altered fields to those of this field."""
        child = _Comparison(old, new, self.path / step, (*self.ancestors, self.new), (*self.old_ancestors, self.old))
        yield from child.differences()
        self.altered |= child.altered


def _with_common_rules(old: Node, new: Node) -> Node:
    """Return the old schema of a field with only those CEL rules that the new schema has too."""
    kept = {parse_term(rule["rule"]) for rule in new.schema.validations}
    return old.replace(validations=tuple(rule for rule in old.schema.validations if parse_term(rule["rule"]) in kept))


def _copy_keyword(target: Structural, source: Structural, path: FieldPath, keyword: str) -> Structural:
    """Return ``target`` with the value that ``source`` has for one keyword of the nested field at ``path``."""
    match path:
        case (Wildcard.ANY_ITEM, *_) if target.items:
            return replace(target, items=_copy_keyword(target.items, source.items or ANY, path[1:], keyword))
        case (Wildcard.ANY_KEY, *_) if target.values:
            values = _copy_keyword(target.values, source.values or ANY, path[1:], keyword)
            return replace(target, additional_properties=values)
        case (str(name), *_):
            other = source.properties.get(name, ANY)
            child = _copy_keyword(target.properties.get(name, other), other, path[1:], keyword)
            return replace(target, properties={**target.properties, name: child})
    return target if path else replace(target, **{keyword: getattr(source, keyword)})


def _lacks(name: str) -> Callable[[Json, Json], bool]:
    """Return a `Probe.violates` function that is true for an object without the field ``name``."""
    return lambda value, _: isinstance(value, dict) and name not in value


def merge_type(schema: Structural) -> str:
    """Return how server-side apply merges a field: its list type with any keys, or its map type."""
    if schema.list_type == "map":
        return f"map (keys {', '.join(sorted(schema.list_map_keys))})"
    return schema.list_type or schema.map_type or ("atomic" if schema.type == "array" else "granular")
