"""Finds the unions of an API by sending small objects along a round trip.

The names and descriptions in a schema only suggest a union. A union restricts the test only after the conversion has
kept a member with one value of the selector, and has dropped that member with another value.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.comparison import is_empty_or_zero, means_the_same
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.versions.tester.elements import Element, root_element
from crdkit.checkers.versions.tester.losses import description_of
from crdkit.checkers.versions.tester.objects import ObjectGenerator
from crdkit.checkers.versions.tester.problems import DIFFERENCES, Problem, Rule
from crdkit.checkers.versions.tester.round_trips import RoundTrip
from crdkit.checkers.versions.tester.unions import Union

_QUOTED_WORD: Final = re.compile(r"""[`'"]([A-Za-z][\w-]*)[`'"]""")
_WORD: Final = re.compile(r"[A-Za-z][\w-]*")
_MIN_ABBREVIATION: Final = 2
_MAX_OTHER_VALUES: Final = 3


class UnionSearch:
    """Adds unions to a ``round_trip``, and their values to its ``generator``. ``samples`` are the user's objects."""

    def __init__(self, round_trip: RoundTrip, generator: ObjectGenerator, samples: Sequence[JsonObject]) -> None:
        self._round_trip = round_trip
        self._generator = generator
        self._sample_scalars = [scalar for sample in samples for scalar in paths.scalars(sample)]
        tops = [root_element(generator.root, sample) for sample in round_trip.in_first_version(samples)]
        self._written = [element for top in tops for element in (top, *top.walk()) if isinstance(element.value, dict)]
        self._pending = [node for node in generator.paths if _strings(node) and _optional(node)]
        self._contents: dict[Node, list[Json]] = {}
        self._without_selector: list[Union] = []
        self.suggested: Final[list[Union]] = []
        """The unions with a selector, also those that do not restrict the test."""

    async def find_selectors(self) -> None:
        """Look for a selector in each object. An object that cannot be converted yet is left for the next call."""
        generator = self._generator
        self._contents.clear()  # The generator may have found values that convert.
        for node in list(self._pending):
            if generator.is_excluded(node):
                continue
            sections = [name for name in _optional(node) if node.properties[name].properties]
            if not sections and not any(self._looks_like_selector(node, name) for name in _strings(node)):
                self._pending.remove(node)
                continue
            converts = await self._returned(node, {}) is not None
            lost = [name for name in sections if not await self._keeps(node, {}, name)]
            is_found = False
            for selector in _strings(node):
                if (converts or selector in node.required) and await self._may_select(node, selector, lost):
                    is_found = await self._add(node, selector) or is_found
            if converts or is_found:
                self._pending.remove(node)

    def _looks_like_selector(self, node: Node, name: str) -> bool:
        """Return whether a string has the usual name of a selector, or a value that names a field beside it."""
        values = self._named_values(node, name)
        return _is_type(name) or any(_names(value, member) for value in values for member in _optional(node))

    async def _may_select(self, node: Node, selector: str, lost: list[str]) -> bool:
        """Return whether a string looks like a selector, or has a value that brings back a ``lost`` section."""
        if self._looks_like_selector(node, selector):
            return True
        for member in lost:
            if await self._guess(node, selector, member):
                return True
        return False

    async def _add(self, node: Node, selector: str) -> bool:
        """Find out which members each value of a string selects. Return whether any does."""
        named = self._named_values(node, selector)
        optional = [name for name in _optional(node) if name != selector]
        spare = [value for value in named if not any(_names(value, member) for member in optional)]
        selects: dict[str, list[str]] = {value: [] for value in named}
        is_restrictive = False
        for member in optional:
            values = [value for value in named if _names(value, member)]
            is_section = bool(node.properties[member].properties)
            if not values and (node.properties[selector].schema.enum or not (is_section or _is_type(selector))):
                continue
            if await self._is_dropped(node, selector, member, [value for value in named if value not in values]):
                candidates = values + spare if values or is_section else []
                working = [value for value in candidates if await self._keeps(node, {selector: value}, member)]
                working = working or await self._guess(node, selector, member)
                is_restrictive = is_restrictive or bool(working)
                values = self._without_field_name(values, member, working) + working
            elif not values and is_section and _is_type(selector) and not named:
                selects.setdefault(_capitalized(member), [])
            for value in dict.fromkeys(values):
                selects.setdefault(value, []).append(member)
        if not any(selects.values()) and (named or not selects):
            return False
        union = self._with_samples(Union(node, selector, selects))
        self.suggested.append(union)
        self._generator.select(node.properties[selector], list(selects), is_complete=is_restrictive)
        if is_restrictive:
            self._round_trip.unions.add(union)
        return True

    def _without_field_name(self, values: list[str], member: str, working: list[str]) -> list[str]:
        """Return the values that name a member, without its own name if a description only refers to the field."""
        return [value for value in values if value != member or not working]

    def _with_samples(self, union: Union) -> Union:
        """Return a union that allows what the samples have, and that knows which members are needed."""
        properties = union.node.properties
        needed = {name for name in union.members if properties[name].required or not properties[name].properties}
        union = union._replace(needed=frozenset(needed))
        for element in self._written:
            if element.node is not union.node:
                continue
            value = union.value_in(element.value)
            unselected = union.unselected(element.value)
            if value in union.selects:
                union.selects[value].extend(sorted(unselected))
            union = union._replace(needed=union.needed - {union.missing(element.value)})
        return union

    def _named_values(self, node: Node, selector: str) -> list[str]:
        """Return the values of a string that its schema or a sample has, or that its description quotes."""
        field = node.properties[selector]
        values = list(field.schema.enum)
        if not values:
            values += [element.value.get(selector) for element in self._written if element.node is node]
            values += [field.schema.default, *_QUOTED_WORD.findall(self._description(field))]
        return [value for value in dict.fromkeys(values) if value and isinstance(value, str) and field.accepts(value)]

    def _description(self, node: Node) -> str:
        return description_of(self._round_trip.source.version, self._generator.paths[node])

    async def _guess(self, node: Node, selector: str, member: str) -> list[str]:
        """Return a list with a value that selects a member, or an empty list.

        The guesses are the selector's values in samples of any version, and spellings of the member's name.
        """
        field = node.properties[selector]
        first_word = re.split(r"(?=[A-Z])", member)[0] or member
        guesses = [value for path, value in self._sample_scalars if path[-1] == selector]
        guesses += [word for word in _WORD.findall(self._description(field)) if _names(word, member)]
        for name in (member, first_word):
            guesses += [_capitalized(name), name, name.upper(), name.lower()]
        for guess in dict.fromkeys(guesses):
            if field.accepts(guess) and await self._keeps(node, {selector: guess}, member):
                return [guess]
        return []

    async def _is_dropped(self, node: Node, selector: str, member: str, others: list[str]) -> bool:
        """Return whether a member is lost with a made-up value of the selector, or with one of the ``others``."""
        field = node.properties[selector]
        values = others[:_MAX_OTHER_VALUES]
        if not field.schema.enum:
            # A field that no named value refers to may be common to all members. Its loss with one of them is a bug.
            is_named = len(others) < len(self._named_values(node, selector))
            values = self._generator.usable(field)[:1] + (values if is_named else [])
        for value in values:
            if not await self._keeps(node, {selector: value}, member):
                return True
        return False

    async def _keeps(self, node: Node, selection: JsonObject, member: str) -> bool:
        """Return whether a member of an object comes back, and also the selector in ``selection``, if there is one."""
        for content in self._contents_of(node.properties[member]):
            returned = await self._returned(node, selection | {member: content})
            if returned is not None:
                is_selected = all(returned.get(name) == value for name, value in selection.items())
                return is_selected and member in returned and _has_any_of(returned[member], content)
        return False

    def _contents_of(self, member: Node) -> list[Json]:
        """Return the values to try in a member. The second is for when made-up optional fields are unparsable."""
        # Results can be compared only if nothing but the selector changes between them.
        if member not in self._contents:
            self._contents[member] = [self._generator.shallow(member), self._generator.minimal(member)]
        return self._contents[member]

    async def _returned(self, node: Node, fields: JsonObject) -> JsonObject | None:
        """Return what comes back of a small object with some ``fields``, or None if it is rejected or fails."""
        generator = self._generator
        obj = generator.around(node, generator.minimal(node) | fields)
        if obj is None or not self._round_trip.accepts(obj):
            return None
        conversions = await self._round_trip.run(obj)
        if conversions.failure:
            return None
        returned = paths.get(self._round_trip.decode(conversions.views[-1]), generator.paths[node])
        return returned if isinstance(returned, dict) else {}

    async def find_rival(self, problem: Problem, example: JsonObject) -> Problem | None:
        """Return the warning for a loss that needs two fields side by side, which become a union. Otherwise None.

        Many unions have no selector, such as ``value``, ``configMapValue`` and ``secretValue`` in Shipwright.
        """
        if problem.rule not in DIFFERENCES:
            return None
        for member, rival in self._neighbors(example, problem):
            if await self._displaces(example, rival, member, problem):
                parent = self._generator.root.find(member.field.parent)
                assert parent is not None
                names = [str(member.path[-1]), str(rival.path[-1])]
                union = Union(parent, "", {name: [name] for name in names})
                self._without_selector.append(union)
                self._round_trip.unions.add(union)
                message = f"lost in {self._round_trip.name} if {rival.field} is set too"
                return problem._replace(rule=Rule.INVALID_UNION, field=member.field, message=message)
        return None

    async def find_absent_member(self, problem: Problem, example: JsonObject) -> Problem | None:
        """Return the warning for a loss that needs a union without any member, or None for another problem.

        In Shipwright, a ``revision`` is lost if its source has neither a ``url`` nor a ``bundleContainer``.
        """
        if problem.rule not in DIFFERENCES:
            return None
        top = root_element(self._generator.root, example)
        for length in range(1, len(problem.path)):
            parent = top.find(problem.path[:length])
            unions = [union for union in self._without_selector if union.node is parent.node]
            members = sorted({name for union in unions for name in union.members})
            if not isinstance(parent.value, dict) or not parent.value.keys().isdisjoint(members):
                continue
            for member in members:
                content = self._contents_of(parent.node.properties[member])[0]
                if await self._comes_back(paths.replace(example, parent.path / member, content), problem.path):
                    message = f"lost in {self._round_trip.name} if none of {', '.join(members)} is set"
                    return problem._replace(rule=Rule.INVALID_UNION, message=message)
        return None

    async def _comes_back(self, obj: JsonObject, path: FieldPath) -> bool:
        """Return whether an object is accepted, and keeps its value at ``path`` on the round trip."""
        if not self._round_trip.accepts(obj):
            return False
        conversions = await self._round_trip.run(obj)
        return not conversions.failure and means_the_same(paths.get(obj, path), paths.get(conversions.views[-1], path))

    def _neighbors(self, example: JsonObject, problem: Problem) -> Iterator[tuple[Element, Element]]:
        """Yield each optional field that has a problem's value in it, with each optional field beside that one."""
        top = root_element(self._generator.root, example)
        # The fields at the top, such as the spec and the status, are no alternatives.
        for length in range(len(problem.path), 1, -1):
            parent = top.find(problem.path[: length - 1])
            optional = [child for child in parent.children() if child.is_optional and parent.node.properties]
            for member in optional:
                if problem.path.is_within(member.path):
                    yield from ((member, other) for other in optional if other is not member)

    async def _displaces(self, example: JsonObject, rival: Element, member: Element, problem: Problem) -> bool:
        """Return whether the mere presence of ``rival`` loses all of ``member``, while ``rival`` comes back."""
        if not all(self._is_ordinary(element) for element in (rival, *rival.walk()) if element.is_optional):
            return False
        # A flag may stand for a value, as Shipwright's serviceAccount.generate does for serviceAccount.name.
        if problem.rule is Rule.VALUE_CHANGED and rival.value is not True:
            return False
        if not await self._comes_back(paths.replace(example, rival.path, ABSENT), problem.path):
            return False
        fuller = member.value
        if member.node.properties:
            fuller = self._generator.shallow(member.node) | member.value
        for content in (fuller, member.value):
            conversions = await self._round_trip.run(paths.replace(example, member.path, content))
            if not conversions.failure:
                result = conversions.views[-1]
                has_rival = _has_any_of(paths.get(result, rival.path), rival.value)
                return has_rival and not _has_any_of(paths.get(result, member.path), content)
        return False

    def _is_ordinary(self, element: Element) -> bool:
        """Return whether a value says no more than that its field is set, unlike false or a value of an enum."""
        if element.node.subfields or element.value is True:
            return True
        generator = self._generator
        return generator.is_made_up(element) and element.value in generator.values(element.node).ordinary


def _optional(node: Node) -> list[str]:
    return [name for name in node.properties if name in node.subfields and name not in node.required]


def _strings(node: Node) -> list[str]:
    return [name for name, child in node.properties.items() if name in node.subfields and child.schema.type == "string"]


def _is_type(name: str) -> bool:
    """Return whether a field has the usual name of a selector, such as ``type`` or ``storageType``."""
    return name == "type" or name.endswith("Type")


def _capitalized(name: str) -> str:
    return name[:1].upper() + name[1:]


def _names(value: str, member: str) -> bool:
    """Return whether a value is the name of a member or the start of it, as ``OCI`` is of ``ociArtifact``."""
    letters = re.sub(r"[^a-z0-9]", "", value.lower())
    rest = member[len(letters) :]
    return len(letters) >= _MIN_ABBREVIATION and member.lower().startswith(letters) and not rest[:1].islower()


def _has_any_of(returned: Json, content: Json) -> bool:
    """Return whether any value in ``content`` has come back. Of content without values, only its presence counts."""
    scalars = [(path, value) for path, value in paths.scalars(content) if not is_empty_or_zero(value)]
    if not scalars:
        return returned is not ABSENT
    return any(means_the_same(value, paths.get(returned, path)) for path, value in scalars)
