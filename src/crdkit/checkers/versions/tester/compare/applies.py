"""Tests a conversion with the incomplete objects of server-side apply.

When a field manager applies an object again, the server removes the fields that this manager applied before, and adds
back the fields that are still owned. It does that one version at a time, so it converts an object that has only the
fields of the managers in one version. Such an object can lack a required field or a default, and a conversion that
relies on that field crashes. This module lets the server's own `FieldManager` make those calls.
"""

from functools import partial
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import METADATA, ROOT, FieldPath, format_path
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apiserver.managedfields import kinds
from crdkit.checkers.samples.nodes import Node, size_of
from crdkit.checkers.versions.tester.convert.round_trips import RoundTrip
from crdkit.checkers.versions.tester.generate.objects import ObjectGenerator
from crdkit.checkers.versions.tester.problems import Counterexample, Problem, ProblemType, Step
from crdkit.checkers.versions.tester.shrink.shrinking import shrink

_TIME: Final = "2025-01-01T00:00:00Z"
"""The time in the managedFields of every apply. It is fixed, so that the same seed gives the same requests."""
_MAX_EXAMPLE_SIZE: Final = 300
"""The size, as `size_of` counts it, up to which the object of a failed call is used as the example of a finding.

A JSON report prints each example in full. So a larger object is replaced by the small object from which the test began,
without its metadata.
"""


class Applies:
    """Applies objects in the first version of a round trip, over objects that were created in its other version."""

    def __init__(self, round_trip: RoundTrip, generator: ObjectGenerator) -> None:
        self._round_trip = round_trip
        self._generator = generator
        source = round_trip.source.version
        versions = kinds.CRDVersions(source, round_trip.converter.convert)
        self._main = kinds.custom(source, versions)
        self._status = kinds.custom(source, versions, subresource="status")
        other = round_trip.other.version
        self._other = kinds.custom(other, kinds.CRDVersions(other, round_trip.converter.convert))

    async def test(self, node: Node) -> list[Counterexample]:
        """Leave out, in turn, each subfield of ``node`` that a stored object always has, and return the failures.

        If the apply fails even with all fields, the result is one counterexample for the whole object.
        """
        field = self._generator.paths[node]
        names = [name for name in node.subfields if isinstance(name, str) and self._can_be_missing(field, name)]
        if not names:
            return []
        generated = self._generator.around(node, self._generator.shallow(node))
        if generated is None or not self._round_trip.accepts(generated):
            return []
        obj = self._round_trip.decode(generated)
        second_objects = [obj, *(self._without(obj, field / name) for name in names)]
        complete_error, *errors = await self._apply(obj, second_objects, field)
        if complete_error:
            return [await self._confirm(obj, ROOT)]
        return [await self._confirm(obj, field / name) for name, error in zip(names, errors, strict=True) if error]

    async def test_without_metadata(self) -> Counterexample | None:
        """Let a field manager that owns a label change to the other version, and return the failure if there is one.

        The server removes all of ``metadata`` with that label, and converts what is left.
        """
        example = self._small_object()
        if example is None:
            return None
        plain = self._round_trip.decode(example)
        labeled = paths.replace(plain, METADATA / "labels", {"app": "example"})
        _, other_error = await self._change_version(plain, plain)
        converted, error = await self._change_version(plain, labeled)
        failure = self._round_trip.converter.last_failure
        # A failure that also happens without the label is not about the metadata, and `test` reports it.
        if not (error and failure) or other_error:
            return None
        sent, _ = failure
        if size_of(sent) > _MAX_EXAMPLE_SIZE:
            sent = paths.replace(example, METADATA, ABSENT)
        source = self._round_trip.source.version.name
        other = self._round_trip.other.version.name
        message = "the conversion fails for an object without metadata, which server-side apply can send"
        steps = (
            Step("create", source, example, "with a name"),
            Step("apply", source, labeled, "and a label"),
            Step("apply", other, converted, "and that label"),
        )
        return Counterexample(Problem(ProblemType.METADATA_REQUIRED, METADATA, message, error), sent, steps)

    def _small_object(self) -> JsonObject | None:
        """Return a small valid object with a field that its creator can own, or None if there is none."""
        for node, field in self._generator.paths.items():
            if field and field[0] != "status" and not node.subfields and not self._generator.is_excluded(node):
                obj = self._generator.around(node, self._generator.minimal(node))
                if obj and self._round_trip.accepts(obj):
                    return obj
        return None

    async def _change_version(self, created: JsonObject, applied: JsonObject) -> tuple[JsonObject, str]:
        """Create ``created``, and let one field manager apply ``applied`` in the first version and then in the other.

        Return ``applied`` in the other version, and the error of the applies or "".
        """
        conversions = await self._round_trip.run(applied)
        if conversions.failure:
            return applied, ""  # The round trip reports it.
        converted = conversions.views[0] | {"metadata": applied["metadata"]}
        live = deep_copy(created)
        self._main.create(live, "creator", _TIME)
        try:
            live = await self._main.apply(live, applied, "applier", force=True, now=_TIME)
            stored = paths.replace(
                conversions.views[0], METADATA / "managedFields", live["metadata"].get("managedFields")
            )
            await self._other.apply(stored, converted, "applier", force=True, now=_TIME)
        except StatusError as error:
            return converted, self._describe(error)
        return converted, ""

    def _describe(self, error: StatusError) -> str:
        """Return the conversion's own error if the conversion has failed, and otherwise the server's ``error``."""
        failure = self._round_trip.converter.last_failure
        return failure[1] if failure else str(error)

    def _can_be_missing(self, parent: FieldPath, name: str) -> bool:
        """Return whether server-side apply can convert an object without a subfield that stored objects always have.

        That is so for a field with a default, since defaults are applied later. It is also so for a field that is
        required, or that a CEL rule of its parent may require.
        """
        nodes = list(filter(None, (self._generator.root.find(parent[:length]) for length in range(len(parent) + 1))))
        node = nodes[-1]
        if node.properties[name].schema.has_default:
            return True
        # The server converts an object without the fields that one field manager owns, which may include a required
        # field. It never removes only a part of an atomic value, or only the key of a list item.
        is_key = len(nodes) > 1 and name in nodes[-2].schema.list_map_keys
        is_atomic = any(other.schema.map_type == "atomic" or _is_atomic_list(other) for other in nodes)
        return (name in node.required or bool(node.schema.validations)) and not is_key and not is_atomic

    def _without(self, obj: JsonObject, field: FieldPath) -> JsonObject:
        """Return a copy of an object without its first value in ``field``, if it has such a value."""
        element = next((element for element in self._generator.elements(obj) if element.field == field), None)
        return paths.replace(obj, element.path, ABSENT) if element else obj

    async def _apply(self, first: JsonObject, second_objects: list[JsonObject], field: FieldPath) -> list[str]:
        """Create ``first`` in the other version, apply it in the first version, and then apply each second object.

        Return an error or "" for each of the ``second_objects``. ``field`` says whether to apply to the status
        subresource. If the plain round trip of ``first`` fails, no error is returned, since another stage reports that
        failure.
        """
        conversions = await self._round_trip.run(first)
        if conversions.failure:
            return [""] * len(second_objects)
        created = conversions.views[0]
        self._round_trip.other.version.compiled.apply_defaults(created)
        self._other.create(created, "creator", _TIME)
        live = conversions.views[-1]
        live["metadata"]["managedFields"] = created["metadata"].get("managedFields")
        is_status = field[:1] == ("status",) and self._round_trip.source.version.has_status
        field_manager = self._status if is_status else self._main
        apply = partial(field_manager.apply, manager="applier", force=True, now=_TIME)
        try:
            live = await apply(live, first)
        except StatusError as error:
            return [self._describe(error)] * len(second_objects)
        errors = []
        for second in second_objects:
            try:
                await apply(live, second)
                errors.append("")
            except StatusError as error:
                errors.append(self._describe(error))
        return errors

    async def _confirm(self, obj: JsonObject, field: FieldPath) -> Counterexample:
        """Return the counterexample that an apply fails without ``field``, or with all fields if ``field`` is empty."""

        async def fails(candidate: JsonObject) -> bool:
            if not self._round_trip.accepts(candidate):
                return False
            complete = self._round_trip.decode(candidate)
            complete_error, error = await self._apply(complete, [complete, self._without(complete, field)], field)
            return bool(error) and not (field and complete_error)

        smallest = self._round_trip.decode(await shrink(self._generator, obj, fails))
        second = self._without(smallest, field)
        (error,) = await self._apply(smallest, [second], field)
        source = self._round_trip.source.version.name
        other = self._round_trip.other.version.name
        effect = f"server-side apply in {source} once the object also has a field manager in {other}"
        message = f"the conversion breaks {effect}"
        detail = "again"
        if field:
            message = f"the conversion fails without this field, which breaks {effect}"
            detail = f"again, without {format_path(field)}"
        created = (await self._round_trip.run(smallest)).views[:1]
        steps = (
            Step("create", other, next(iter(created), None), "(the example, converted)"),
            Step("apply", source),
            Step("apply", source, second, detail),
        )
        return Counterexample(Problem(ProblemType.APPLY_FAILS, field, message, error), smallest, steps)


def _is_atomic_list(node: Node) -> bool:
    """Return whether a field is a list whose items cannot be split among field managers, unlike the type ``map``."""
    return node.items is not None and node.schema.list_type != "map"
