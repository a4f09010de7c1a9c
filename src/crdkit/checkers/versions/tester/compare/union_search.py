"""Finds the unions of an API by sending small objects along a round trip.

A *union* is an object that sets one of several optional fields, its *members*. A string beside them, the *selector*,
may say which. In Shipwright's Build, ``type: Git`` selects ``git`` in ``spec.source``, and the conversion rightly drops
``ociArtifact``. Without knowing that, the test would report the dropped member as lost.

The names and descriptions in a schema only suggest a union. A union restricts the test only after the conversion has
kept a member with one value of the selector, and has dropped that member with another value.

A union without a selector is found later, from a loss: a field is lost only if a *rival* beside it is set too.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.comparison import is_empty_or_zero, means_the_same
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.versions.tester.compare.losses import description_of
from crdkit.checkers.versions.tester.convert.round_trips import RoundTrip
from crdkit.checkers.versions.tester.generate.elements import Element, all_elements, root_element
from crdkit.checkers.versions.tester.generate.objects import ObjectGenerator
from crdkit.checkers.versions.tester.generate.unions import Union
from crdkit.checkers.versions.tester.problems import DIFFERENCES, Problem, ProblemType

_QUOTED_WORD: Final = re.compile(r"""[`'"]([A-Za-z][\w-]*)[`'"]""")
"""Matches a value that a description quotes, as in: Allowed values are "Git" and "Local"."""
_WORD: Final = re.compile(r"[A-Za-z][\w-]*")
_MIN_ABBREVIATION: Final = 2
"""The fewest letters with which a value can name a field. A single letter would match by chance."""
_MAX_OTHER_VALUES: Final = 3
"""How many values of a selector are tried to see whether the conversion drops a field.

A member is dropped with nearly every value that does not select it, so a few are enough. The limit saves calls for a
large enum.
"""

type _Selects = dict[str, list[str]]
"""The fields that each value of a selector names."""


class UnionSearch:
    """Adds unions to a ``round_trip``, and their values to its ``generator``. ``samples`` are the user's objects."""

    def __init__(self, round_trip: RoundTrip, generator: ObjectGenerator, samples: Sequence[JsonObject]) -> None:
        self._round_trip = round_trip
        self._generator = generator
        self._sample_scalars = [scalar for sample in samples for scalar in paths.scalars(sample)]
        self._sample_objects = [
            element
            for sample in round_trip.in_first_version(samples)
            for element in all_elements(generator.root, sample)
            if isinstance(element.value, dict)
        ]
        """The samples in the round trip's first version, and all objects inside them."""
        self._pending = [node for node in generator.paths if _string_fields(node) and _optional_fields(node)]
        """The objects of the schema that have a string and an optional field, and have not been searched yet."""
        self._contents: dict[Node, list[Json]] = {}
        self._without_selector: list[Union] = []
        self.suggested: Final[list[Union]] = []
        """All unions with a selector, whose cases are tested. That includes the unions that restrict no object, because
        the conversion keeps every member."""

    async def find_selectors(self) -> None:
        """Look for a selector in each object of the schema. An object that fails waits for the next call."""
        self._contents.clear()  # The generator may have found values that convert.
        for node in list(self._pending):
            if self._generator.is_excluded(node):
                continue
            sections = [name for name in _optional_fields(node) if node.properties[name].properties]
            if not sections and not any(self._looks_like_selector(node, name) for name in _string_fields(node)):
                self._pending.remove(node)
                continue
            converts = await self._returned(node, {}) is not None
            lost = [name for name in sections if not await self._keeps(node, {}, name)]
            # If the object fails without any optional field, only another value in a required string can help.
            candidates = [name for name in _string_fields(node) if converts or name in node.required]
            selectors = [
                name for name in candidates if await self._may_select(node, name, lost) and await self._add(node, name)
            ]
            if converts or selectors:
                self._pending.remove(node)

    def _looks_like_selector(self, node: Node, name: str) -> bool:
        """Return whether a string field is named like a selector, or has a value that names a field beside it."""
        values = self._named_values(node, name)
        return _has_selector_name(name) or any(_named_by(value, _optional_fields(node)) for value in values)

    async def _may_select(self, node: Node, selector: str, lost: list[str]) -> bool:
        """Return whether a string field looks like a selector, or has a value that keeps a ``lost`` section."""
        if self._looks_like_selector(node, selector):
            return True
        for member in lost:
            if await self._guess(node, selector, member):
                return True
        return False

    async def _add(self, node: Node, selector: str) -> bool:
        """Find out which members each value of a string field selects. Return whether the field is a selector.

        At first, each known value is taken to select the field that it names. Then each optional field that the
        conversion drops with some value becomes a member for the values that keep it. Only if there is such a field
        does the union restrict the generated objects.
        """
        optional = [name for name in _optional_fields(node) if name != selector]
        selects = {value: _named_by(value, optional) for value in self._named_values(node, selector)}
        candidates = dict(selects)
        is_restrictive = False
        for member in optional:
            if not await self._is_dropped(node, selector, member, candidates):
                continue
            values = await self._selecting_values(node, selector, member, candidates)
            if not values:
                continue
            is_restrictive = True
            # A description may quote the name of a member, such as "git", which is then no value of the selector.
            if member not in (*values, *self._sample_values(selector)):
                selects.pop(member, None)
            for value in values:
                selects[value] = list(dict.fromkeys([*selects.get(value, ()), member]))
        # No value is known, but the conversion may still have a branch for each section, so guess Git for git.
        if not selects and _has_selector_name(selector):
            selects = {_capitalized(name): [name] for name in optional if node.properties[name].properties}
        if not any(selects.values()):
            return False
        union = self._with_samples(Union(node, selector, selects, self._needed(node, selector)))
        self.suggested.append(union)
        self._generator.add_selector_values(node.properties[selector], list(selects), are_all=is_restrictive)
        if is_restrictive:
            self._round_trip.unions.add(union)
        return True

    async def _is_dropped(self, node: Node, selector: str, member: str, named: _Selects) -> bool:
        """Return whether the field ``member`` is lost with a value of the selector that does not name it.

        To save calls, a field is tried only if a value names it, if it is an object, or if the selector has a typical
        name and no enum. ``named`` has the fields that each known value names.
        """
        field = node.properties[selector]
        values = [value for value, members in named.items() if member not in members]
        is_named = len(values) < len(named)
        if not (
            is_named or node.properties[member].properties or (_has_selector_name(selector) and not field.schema.enum)
        ):
            return False
        values = values[:_MAX_OTHER_VALUES]
        if not field.schema.enum:
            values += self._generator.usable(field)[:1]
        for value in values:
            if not await self._keeps(node, {selector: value}, member):
                return True
        return False

    async def _selecting_values(self, node: Node, selector: str, member: str, named: _Selects) -> list[str]:
        """Return the values of a selector that select the field ``member``, or an empty list if the field is no member.

        The values that name the field are tried first, and then guessed spellings of its name. If one of them keeps the
        field, the values that name no field are tried as well.
        """
        own = [value for value, members in named.items() if member in members]
        unassigned = [value for value, members in named.items() if not members]
        values = await self._keeping(node, selector, member, own) or await self._guess(node, selector, member)
        if values:
            return values + await self._keeping(node, selector, member, unassigned)
        # No spelling of the name works, but a value from a sample may select the section. But the section may also come
        # back with a value that names a field, as "credentials" might with "type: Git". It is then common to several
        # branches, and is no member.
        from_samples = self._sample_values(selector)
        naming_a_field = [value for value in (*named, *from_samples) if _named_by(value, _optional_fields(node))]
        if not node.properties[member].properties or await self._keeping(node, selector, member, naming_a_field):
            return []
        return await self._keeping(node, selector, member, from_samples)

    def _needed(self, node: Node, selector: str) -> frozenset[str]:
        """Return the fields that an object must set if it selects them. See `Union.needed`.

        Those are the fields that have required fields. If the other version has no selector, the conversion must derive
        the selector from the member that is set, so all fields are needed.
        """
        if self._round_trip.other.root.find(self._generator.paths[node] / selector) is None:
            return frozenset(node.properties)
        return frozenset(name for name, child in node.properties.items() if child.required)

    def _with_samples(self, union: Union) -> Union:
        """Return a union that takes the user's objects for allowed and complete, since those must survive."""
        for element in self._sample_objects:
            if element.node is not union.node:
                continue
            if union.lacks_selector(element.value):
                union = union._replace(needs_selector=False)
            elif union.value_in(element.value) in union.selects:
                union.selects[union.value_in(element.value)] += sorted(union.unselected(element.value))
            union = union._replace(needed=union.needed - {union.missing(element.value)})
        return union

    def _named_values(self, node: Node, selector: str) -> list[str]:
        """Return a string field's known values: its enum, or else its sample values, default and quoted words."""
        field = node.properties[selector]
        values = list(field.schema.enum)
        if not values:
            values += [element.value.get(selector) for element in self._sample_objects if element.node is node]
            values += [field.schema.default, *_QUOTED_WORD.findall(self._description(field))]
        return [value for value in dict.fromkeys(values) if value and isinstance(value, str) and field.accepts(value)]

    def _description(self, node: Node) -> str:
        return description_of(self._round_trip.source.version, self._generator.paths[node])

    def _sample_values(self, selector: str) -> list[str]:
        """Return the strings that the samples of any version have in fields with the name of a selector."""
        values = (value for path, value in self._sample_scalars if path[-1] == selector and isinstance(value, str))
        return list(dict.fromkeys(values))

    async def _guess(self, node: Node, selector: str, member: str) -> list[str]:
        """Return a list with a value of the selector that keeps ``member``, or an empty list if no guess does.

        The guesses are the words in the samples and in the selector's description that name the member, and spellings
        of the member's name and its first word. For Shipwright's ``ociArtifact``, the guess ``OCI`` is right.
        """
        words = [*self._sample_values(selector), *_WORD.findall(self._description(node.properties[selector]))]
        guesses = [word for word in words if _named_by(word, [member])]
        first_word = re.split(r"(?=[A-Z])", member)[0] or member
        for name in (member, first_word):
            guesses += [_capitalized(name), name, name.upper(), name.lower()]
        for guess in dict.fromkeys(guesses):
            if await self._keeping(node, selector, member, [guess]):
                return [guess]
        return []

    async def _keeping(self, node: Node, selector: str, member: str, values: list[str]) -> list[str]:
        """Return the ``values`` of a selector that are valid, and with which ``member`` comes back."""
        valid = filter(node.properties[selector].accepts, dict.fromkeys(values))
        return [value for value in valid if await self._keeps(node, {selector: value}, member)]

    async def _keeps(self, node: Node, selection: JsonObject, member: str) -> bool:
        """Return whether ``member`` comes back from a small object, together with the ``selection``.

        ``selection`` is a selector with its value, such as ``{"type": "Git"}``, or is empty.
        """
        for content in self._contents_of(node.properties[member]):
            returned = await self._returned(node, selection | {member: content})
            if returned is not None:
                is_selected = all(returned.get(name) == value for name, value in selection.items())
                return is_selected and member in returned and _has_any_of(returned[member], content)
        return False

    def _contents_of(self, member: Node) -> list[Json]:
        """Return two values to try in a member: with all its scalars, and minimal in case a made-up scalar fails."""
        # Results can be compared only if nothing but the selector changes between them.
        if member not in self._contents:
            self._contents[member] = [self._generator.shallow(member), self._generator.minimal(member)]
        return self._contents[member]

    async def _returned(self, node: Node, fields: JsonObject) -> JsonObject | None:
        """Send a small object that has ``fields`` in the object at ``node``, and return what comes back in that place.

        Return None if the object is invalid or the conversion fails.
        """
        obj = self._generator.around(node, self._generator.minimal(node) | fields)
        if obj is None or not self._round_trip.accepts(obj):
            return None
        conversions = await self._round_trip.run(obj)
        if conversions.failure:
            return None
        returned = paths.get(self._round_trip.decode(conversions.views[-1]), self._generator.paths[node])
        return returned if isinstance(returned, dict) else {}

    async def find_rival(self, problem: Problem, example: JsonObject) -> Problem | None:
        """Return a loss as the warning ``invalid-union`` if it needs another optional field beside it, or None.

        The two fields become a union, so further objects set only one of them. Many unions have no selector, such as
        ``value``, ``configMapValue`` and ``secretValue`` in Shipwright.
        """
        if problem.rule not in DIFFERENCES:
            return None
        for member, rival in self._neighbors(example, problem):
            if await self._displaces(example, rival, member, problem):
                self._join(member.field.parent, [str(member.path[-1]), str(rival.path[-1])])
                message = f"lost in {self._round_trip.name} if {rival.field} is set too"
                return problem._replace(rule=ProblemType.INVALID_UNION, field=member.field, message=message)
        return None

    def _join(self, field: FieldPath, names: list[str]) -> None:
        """Make the fields ``names`` of the object at ``field`` members of one union without a selector.

        If one of them is already a member of such a union, the others join that union.
        """
        node = self._generator.root.find(field)
        assert node is not None
        known = (union for union in self._without_selector if union.node is node and union.members.intersection(names))
        union = next(known, None)
        if union is None:
            union = Union(node, "", {})
            self._without_selector.append(union)
            self._round_trip.unions.add(union)
        union.selects.update({name: [name] for name in names})

    async def find_absent_member(self, problem: Problem, example: JsonObject) -> Problem | None:
        """Return a loss as the warning ``invalid-union`` if it goes away once a union has a member, or else None.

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
                    return problem._replace(rule=ProblemType.INVALID_UNION, message=message)
        return None

    async def _comes_back(self, obj: JsonObject, path: FieldPath) -> bool:
        """Return whether an object is accepted, and keeps its value at ``path`` on the round trip."""
        if not self._round_trip.accepts(obj):
            return False
        conversions = await self._round_trip.run(obj)
        return not conversions.failure and means_the_same(paths.get(obj, path), paths.get(conversions.views[-1], path))

    def _neighbors(self, example: JsonObject, problem: Problem) -> Iterator[tuple[Element, Element]]:
        """Yield the possible members of a union: a field that holds the problem's value, and a field beside it.

        Both fields are optional and are set in the ``example``. The innermost pairs come first.
        """
        top = root_element(self._generator.root, example)
        # The fields at the top, such as the spec and the status, are no alternatives.
        for length in range(len(problem.path), 1, -1):
            parent = top.find(problem.path[: length - 1])
            optional = [child for child in parent.children() if child.is_optional and parent.node.properties]
            for member in optional:
                if problem.path.is_within(member.path):
                    yield from ((member, other) for other in optional if other is not member)

    async def _displaces(self, example: JsonObject, rival: Element, member: Element, problem: Problem) -> bool:
        """Return whether the mere presence of ``rival`` loses all of ``member``, while ``rival`` comes back.

        The member is first filled with more fields, if that converts. If any of its values survives, the conversion
        does not treat the two fields as alternatives, and the loss is a bug.
        """
        if not all(self._is_ordinary(element) for element in (rival, *rival.walk()) if element.is_optional):
            return False
        # A changed value counts only beside a flag, which may stand for a value, as Shipwright's
        # serviceAccount.generate does for serviceAccount.name.
        if problem.rule is ProblemType.VALUE_CHANGED and rival.value is not True:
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
        """Return whether an element's value says no more than that its field is set.

        An enum value or ``false`` says more. A loss that needs such a value depends on the value, and not on a union.
        """
        if element.node.subfields or element.value is True:
            return True
        return self._generator.is_made_up(element) and element.value in self._generator.values(element.node).ordinary


def _optional_fields(node: Node) -> list[str]:
    return [name for name in node.properties if name in node.subfields and name not in node.required]


def _string_fields(node: Node) -> list[str]:
    return [name for name, child in node.properties.items() if name in node.subfields and child.schema.type == "string"]


def _has_selector_name(name: str) -> bool:
    """Return whether a field has the usual name of a selector, such as ``type`` or ``storageType``."""
    return name == "type" or name.endswith("Type")


def _capitalized(name: str) -> str:
    return name[:1].upper() + name[1:]


def _named_by(value: str, fields: list[str]) -> list[str]:
    """Return the ``fields`` that a selector's value names: by their whole name, or else by their first or last words.

    Case and punctuation are ignored. ``OCI`` names Shipwright's ``ociArtifact``, and ``Utilization`` names a
    HorizontalPodAutoscaler's ``averageUtilization``.
    """
    letters = re.sub(r"[^a-z0-9]", "", value.lower())
    if len(letters) < _MIN_ABBREVIATION:
        return []
    size = len(letters)
    equal = [name for name in fields if name.lower() == letters]
    starting = [name for name in fields if name.lower().startswith(letters) and not name[size : size + 1].islower()]
    ending = [name for name in fields if name.lower().endswith(letters) and name[-size].isupper()]
    return equal or starting or ending


def _has_any_of(returned: Json, content: Json) -> bool:
    """Return whether ``returned`` has any scalar of ``content`` that is not zero or empty, at the same path.

    If ``content`` has no such scalar, it is enough that ``returned`` is present.
    """
    scalars = [(path, value) for path, value in paths.scalars(content) if not is_empty_or_zero(value)]
    if not scalars:
        return returned is not ABSENT
    return any(means_the_same(value, paths.get(returned, path)) for path, value in scalars)
