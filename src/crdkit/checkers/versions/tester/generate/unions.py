"""Makes generated objects respect the unions of their API, so that the test uses only objects that have a meaning.

A *union* is an object that sets one of several optional fields, which are its *members*. By Kubernetes' convention, a
string beside them, the *selector*, says which member is set, as ``type: RollingUpdate`` selects ``rollingUpdate`` in a
Deployment's strategy. Few schemas enforce that, and a conversion is right to drop a member that is not selected. See
https://github.com/kubernetes/community/blob/master/contributors/devel/sig-architecture/api-conventions.md#unions.

An object that sets a member which it does not select is never sent. An *incomplete* object, such as ``type: Git``
without ``git``, is sent: its conversion must not fail, but may lose values. `union_search` finds the unions.
"""

from collections import defaultdict
from collections.abc import Iterator
from random import Random
from typing import NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT, FieldPath, PathStep
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.samples.nodes import Node, size_of
from crdkit.checkers.versions.tester.generate.elements import Element, all_elements


class Union(NamedTuple):
    """A union in the object with the schema ``node``, whose field ``selector`` says which member is set.

    ``selects`` has the members for each value of the selector, as in ``{"Git": ["git"]}``. A union without a selector
    has "" as ``selector``, and the names of its members as the values.
    """

    node: Node
    selector: str
    selects: dict[str, list[str]]
    needed: frozenset[str] = frozenset()
    """The members that must be set if they are selected, as ``type: Git`` means nothing without the URL in ``git``."""
    needs_selector: bool = True
    """Whether an object that sets a member but no selector is incomplete. It is False if a sample does that."""

    @property
    def members(self) -> set[str]:
        """The names of all members."""
        return {member for members in self.selects.values() for member in members}

    def value_in(self, fields: JsonObject) -> str:
        """Return the value of the selector in an object. Without a selector, that is the name of the first member."""
        if not self.selector:
            return next((name for name in fields if name in self.selects), "")
        return str(fields.get(self.selector, self.node.properties[self.selector].schema.default))

    def unselected(self, fields: JsonObject) -> set[str]:
        """Return the members that an object sets although it does not select them."""
        return (self.members & fields.keys()) - set(self.selects.get(self.value_in(fields), ()))

    def lacks_selector(self, fields: JsonObject) -> bool:
        """Return whether an object sets one member, and has neither a value nor a default in the selector."""
        if not self.selector or self.selector in fields or self.node.properties[self.selector].schema.has_default:
            return False
        return len(self.members & fields.keys()) == 1

    def missing(self, fields: JsonObject) -> str:
        """Return the needed member that an object selects but does not set, or "" if there is none."""
        selected = self.selects.get(self.value_in(fields), [])
        if selected and self.needed.issuperset(selected) and fields.keys().isdisjoint(selected):
            return selected[0]
        return ""

    def is_incomplete(self, fields: JsonObject) -> bool:
        """Return whether an object lacks a needed member or a needed selector, or has a made-up selector."""
        if fields.get(self.selector) and self.value_in(fields) not in self.selects:
            return True
        return bool(self.missing(fields)) or (self.needs_selector and self.lacks_selector(fields))

    def repair(self, fields: JsonObject, wanted: PathStep, random: Random) -> JsonObject:
        """Return a copy of an object without `unselected` members.

        If ``wanted`` is a member that the object sets, the selector is changed to select it. If the selector has no
        known value, one of the object's members is chosen at random.
        """
        present = [name for name in fields if name in self.members]
        value = self.value_in(fields)
        if wanted in present or not self.selector or value not in self.selects:
            kept = wanted
            # A larger member has more fields to test, so it is chosen more often.
            if wanted not in present:
                (kept,) = random.choices(present, weights=[size_of(fields[name]) for name in present])
            value = random.choice([other for other, members in self.selects.items() if kept in members])
        repaired = {name: item for name, item in fields.items() if name not in present or name in self.selects[value]}
        if self.selector:
            repaired[self.selector] = value
        return repaired


class Unions:
    """The unions that have been found in the custom resources with the schema ``root``."""

    def __init__(self, root: Node) -> None:
        self._root = root
        self._unions: dict[Node, list[Union]] = defaultdict(list)

    def add(self, union: Union) -> None:
        """Add a union, which all further objects must respect."""
        self._unions[union.node].append(union)

    def allow(self, obj: JsonObject) -> bool:
        """Return whether a custom resource sets no member that contradicts its selector or another member."""
        pairs = self._occurrences(obj)
        return all(union.lacks_selector(part.value) or not union.unselected(part.value) for part, union in pairs)

    def is_incomplete(self, obj: JsonObject) -> bool:
        """Return whether any union in a custom resource is incomplete, so that a lost value proves nothing."""
        return any(union.is_incomplete(element.value) for element, union in self._occurrences(obj))

    def missing_members(self, obj: JsonObject) -> list[Element]:
        """Return the needed members that a custom resource selects but does not set."""
        members = (
            element.child(name) for element, union in self._occurrences(obj) if (name := union.missing(element.value))
        )
        return list(filter(None, members))

    def repair(self, obj: JsonObject, random: Random, keep: FieldPath = ROOT) -> JsonObject:
        """Return a copy of a custom resource that `allow` accepts. The field ``keep`` stays in it."""
        for element, union in list(self._occurrences(obj)):
            fields = paths.get(obj, element.path)  # An earlier repair may have changed or removed the object.
            if isinstance(fields, dict) and union.unselected(fields):
                is_on_the_way = keep.is_within(element.field) and keep != element.field
                wanted = keep[len(element.field)] if is_on_the_way else ""
                obj = paths.replace(obj, element.path, union.repair(fields, wanted, random))
        return obj

    def _occurrences(self, obj: JsonObject) -> Iterator[tuple[Element, Union]]:
        """Yield each object in a custom resource that is a union, with its `Union`. Outer objects come first."""
        if not self._unions:
            return
        for element in all_elements(self._root, obj):
            if isinstance(element.value, dict):
                yield from ((element, union) for union in self._unions.get(element.node, ()))
