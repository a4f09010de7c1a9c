"""Tests that a conversion which keeps data in an annotation copes with a client that edits the object.

If one version has no place for a value, a conversion often saves the value in an annotation, and restores it on the way
back. A client that edits the object sends the annotation back unchanged, so the saved data is then out of date. For
example, a feature gate that a client removes from KubeVirt's HyperConverged in v1beta1 comes back from such an
annotation.

The test reads an object as that client would, which gives the *view*. It edits the view, sends it along the round trip,
and reports an old value that comes back only because of the annotation.
"""

from collections.abc import Callable
from typing import NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import METADATA, FieldPath, format_path
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.comparison import show
from crdkit.checkers.versions.tester.convert.round_trips import RoundTrip, RoundTripResult
from crdkit.checkers.versions.tester.generate.elements import Element
from crdkit.checkers.versions.tester.generate.objects import ObjectGenerator
from crdkit.checkers.versions.tester.problems import Counterexample, Problem, ProblemType, Step
from crdkit.checkers.versions.tester.shrink.shrinking import shrink


class Edit(NamedTuple):
    """A ``field`` to edit. ``change`` returns the new value for an element, or the old value if it cannot edit it."""

    field: FieldPath
    change: Callable[[Element], Json]


class _Result(NamedTuple):
    """A ``problem`` that shows if a client sends the object ``edited``, in which it has written the new ``value``."""

    problem: Problem
    edited: JsonObject
    value: Json


class Edits:
    """Edits objects in the first version of a ``round_trip``, whose ``generator`` supplies the new values.

    The objects are first written in the first version of ``origin``, which is the same round trip or the opposite round
    trip. ``source`` is the generator for that version.
    """

    def __init__(
        self, round_trip: RoundTrip, generator: ObjectGenerator, origin: RoundTrip, source: ObjectGenerator
    ) -> None:
        self._round_trip = round_trip
        self._generator = generator
        self._origin = origin
        self._source = source

    async def failing_edits(self, obj: JsonObject) -> list[Edit]:
        """Change and remove all values and items of an object, and add items. Return the edits that go wrong."""
        view = await self._view(obj)
        if view is None:
            return []
        elements = self._generator.elements(view)
        edits = []
        for change in (self._generator.other_value, _zero, self._with_another_item):
            edits += [Edit(result.problem.field, change) for result in await self._try(view, elements, change)]
        # Removing a section also removes the fields in it, so each level needs an attempt of its own.
        for depth in sorted({len(element.path) for element in elements}):
            level = [element for element in elements if len(element.path) == depth]
            for change in (_removed, _without_last_item):
                edits += [Edit(result.problem.field, change) for result in await self._try(view, level, change)]
        return list(dict.fromkeys(edits))

    async def confirm(self, obj: JsonObject, edit: Edit) -> Counterexample | None:
        """Return the counterexample that an edit goes wrong when no other field is edited, or None if it then works."""
        result = await self._try_alone(obj, edit)
        if result is None:
            return None

        async def goes_wrong(candidate: JsonObject) -> bool:
            nonlocal result
            found = await self._try_alone(candidate, edit) if self._origin.accepts(candidate) else None
            result = found or result
            return found is not None

        smallest = await shrink(self._source, obj, goes_wrong, result.problem.path)
        version = self._round_trip.source.version.name
        steps = [*self._round_trip.storage_steps(), Step("create", self._origin.source.version.name)]
        if self._origin is self._round_trip:
            steps += self._round_trip.visit_steps()
        steps.append(Step("update", version, result.edited, f"with {show(result.value)} in {format_path(edit.field)}"))
        return Counterexample(result.problem, smallest, (*steps, *self._round_trip.visit_steps(), Step("get", version)))

    async def _view(self, obj: JsonObject) -> JsonObject | None:
        """Return an object as the editing client reads it, or None if the conversion fails or changes no annotation."""
        conversions = await self._origin.run(obj)
        if conversions.failure:
            return None  # The test of that round trip reports it.
        view = conversions.views[-1] if self._origin is self._round_trip else conversions.views[0]
        if (view["metadata"].get("annotations") or {}) == (obj["metadata"].get("annotations") or {}):
            return None
        return view

    def _with_another_item(self, element: Element) -> Json:
        """Return a list with one more item, and the value of any other element as it is."""
        if element.node.items is None or not isinstance(element.value, list):
            return element.value
        return [*element.value, self._generator.shallow(element.node.items)]

    async def _try_alone(self, obj: JsonObject, edit: Edit) -> _Result | None:
        """Make one edit, in the first element of its field. Return the problem, or None if the edit works."""
        view = await self._view(obj)
        if view is None:
            return None
        elements = [element for element in self._generator.elements(view) if element.field == edit.field]
        return next(iter(await self._try(view, elements[:1], edit.change)), None)

    async def _try(self, view: JsonObject, elements: list[Element], change: Callable[[Element], Json]) -> list[_Result]:
        """Edit all ``elements`` of a ``view`` at once, and return a problem for each edit that the round trip undoes.

        If the server rejects the edited object or the conversion fails, each half of the elements is tried by itself. A
        single edit that makes the conversion fail is a problem too, if the object converts without its annotations.
        """
        values = {element.path: change(element) for element in elements}
        elements = [element for element in elements if values[element.path] != element.value]
        if not elements:
            return []
        edited = view
        for element in elements:
            edited = paths.replace(edited, element.path, values[element.path])
        version = self._round_trip.source.version
        is_status = elements[0].path[0] == "status" and version.has_status
        is_accepted = self._round_trip.source.write(edited, view, "status" if is_status else "").accepted
        conversions = await self._round_trip.run(edited) if is_accepted else None
        if conversions and not conversions.failure:
            reverted = await self._restored(elements, edited, conversions)
            return [
                _Result(self._reverted(element, values[element.path]), edited, values[element.path])
                for element in reverted
            ]
        if len(elements) > 1:
            middle = len(elements) // 2
            return await self._try(view, elements[:middle], change) + await self._try(view, elements[middle:], change)
        # A failure that does not need the annotation belongs to the ordinary round trip.
        if not (conversions and conversions.failure) or (await self._run_without_annotations(edited)).failure:
            return []
        (element,) = elements
        message = f"the conversion fails after an edit in {version.name}, because of the annotation that it added"
        problem = Problem(
            ProblemType.CONVERSION_FAILS, element.field, message, conversions.failure.message, element.path
        )
        return [_Result(problem, edited, values[element.path])]

    async def _restored(
        self, elements: list[Element], edited: JsonObject, conversions: RoundTripResult
    ) -> list[Element]:
        """Return the edited ``elements`` that have their old value after a round trip only because of an annotation.

        An old value that also comes back without the annotations is derived from other fields, or is a default.
        """
        changed = [difference.path for difference in self._round_trip.differences(edited, conversions)]
        different = [element for element in elements if any(path.is_within(element.path) for path in changed)]
        restored = self._with_old_value(different, conversions)
        if not restored:
            return []
        plain = await self._run_without_annotations(edited)
        if plain.failure:
            return restored
        recreated = self._with_old_value(restored, plain)
        return [element for element in restored if element not in recreated]

    def _with_old_value(self, elements: list[Element], conversions: RoundTripResult) -> list[Element]:
        """Return the ``elements``, which have the values from before the edit, that come back with those values."""
        returned = {element.path: element.value for element in self._generator.elements(conversions.views[-1])}
        return [element for element in elements if returned.get(element.path, ABSENT) == element.value]

    async def _run_without_annotations(self, obj: JsonObject) -> RoundTripResult:
        return await self._round_trip.run(paths.replace(obj, METADATA / "annotations", {}))

    def _reverted(self, element: Element, value: Json) -> Problem:
        edited_in = self._round_trip.source.version.name
        message = f"an edit in {edited_in} is undone if the object was written in {self._origin.source.version.name}"
        result = f"{show(value)} comes back as {show(element.value)}"
        return Problem(ProblemType.EDIT_REVERTED, element.field, message, result, element.path)


def _zero(element: Element) -> Json:
    """Return 0 for a number, since Go's ``omitempty`` omits that. Other elements keep their value."""
    return 0 if type(element.value) in (int, float) and element.node.accepts(0) else element.value


def _without_last_item(element: Element) -> Json:
    """Return a list or a map without its last item, if it has several. Other elements keep their value."""
    if element.node.properties or len(element.children()) <= 1:
        return element.value
    if isinstance(element.value, list):
        return element.value[:-1]
    return dict(list(element.value.items())[:-1])


def _removed(element: Element) -> Json:
    """Return `ABSENT` for an optional field that a client can remove. Other elements keep their value.

    A field with a default would come back anyway, and the removal of a zero or empty value changes nothing. Top-level
    sections, such as ``spec``, are not removed.
    """
    is_removable = element.is_optional and isinstance(element.field[-1], str) and not element.node.schema.has_default
    is_top_section = len(element.path) == 1 and bool(element.node.subfields)
    return ABSENT if is_removable and element.value and not is_top_section else element.value
