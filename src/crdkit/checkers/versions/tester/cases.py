"""Chooses the custom resources with which a conversion is tested. The `Generator` builds them."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.versions.tester.field_values import SEVERAL
from crdkit.checkers.versions.tester.objects import ObjectGenerator
from crdkit.checkers.versions.tester.unions import Union


def selections(generator: ObjectGenerator, union: Union) -> Iterator[Callable[[], JsonObject | None]]:
    """Yield functions that generate small objects with each selector value and each member, alone and paired."""
    for value, members in union.selects.items():
        yield partial(_selecting, generator, union, value, "")
        for member in members:
            yield partial(_selecting, generator, union, value, member)
            yield partial(_without_selector, generator, union, value, member)


def _without_selector(generator: ObjectGenerator, union: Union, value: str, member: str) -> JsonObject | None:
    obj = _selecting(generator, union, value, member)
    return obj and paths.replace(obj, generator.paths[union.node] / union.selector, ABSENT)


def _selecting(generator: ObjectGenerator, union: Union, value: str, member: str) -> JsonObject | None:
    node = union.node
    omitted = {name for name in union.members if not generator.avoids(node.properties[name], ABSENT)}
    fields = {name: item for name, item in generator.shallow(node).items() if name not in omitted}
    fields[union.selector] = value
    if member:
        fields[member] = generator.shallow(node.properties[member])
    return generator.embed(node, fields)


def untested(generator: ObjectGenerator, node: Node) -> Iterator[Callable[[], JsonObject | None]]:
    """Yield a function that generates a small object for each case that a field has not been tested with.

    The cases are its values or sizes, items that differ in only one key, and the absence of each optional subfield.
    """
    if generator.is_excluded(node):
        return
    for value in _values_to_try(generator, node):
        # The user's values have been tested only in their own objects, and may select a branch of the conversion.
        is_new = not generator.has_tested(node, value) or value in generator.sample_values[node]
        if is_new and not generator.avoids(node, value) and not generator.is_excluded(node):
            yield partial(generator.around, node, value)
    if len(node.schema.list_map_keys) > 1:
        yield from (partial(_differing_in, generator, node, key) for key in node.schema.list_map_keys)
    for name, child in node.subfields.items():
        if name not in node.properties or name in node.required or generator.is_excluded(node):
            continue
        if not generator.has_tested(child, ABSENT) and not generator.avoids(child, ABSENT):
            yield partial(_without, generator, node, name)


def untested_unusual(generator: ObjectGenerator, node: Node) -> Iterator[Callable[[], JsonObject | None]]:
    """Yield a function that generates a small object for each unusual value that a field has not had."""
    if node is generator.root or node.subfields or generator.is_excluded(node):
        return
    for value in generator.not_avoided(node, generator.values(node).unusual):
        if not generator.has_tested(node, value) and value in generator.values(node).unusual:
            yield partial(generator.around, node, value)


def _differing_in(generator: ObjectGenerator, node: Node, key: str) -> JsonObject | None:
    """Generate an object with two items in a list that have the same keys but one, as 53/TCP and 53/UDP do."""
    assert node.items is not None
    if node.items.properties[key] not in generator.paths:  # The type of an embedded resource is not generated.
        return None
    first = generator.shallow(node.items)
    others = [value for value in generator.usable(node.items.properties[key]) if value != first.get(key)]
    if not others:
        return None
    shared = {name: first[name] for name in node.schema.list_map_keys if name in first}
    return generator.around(node, [first, generator.shallow(node.items) | shared | {key: others[0]}])


def _without(generator: ObjectGenerator, node: Node, name: str) -> JsonObject | None:
    return generator.around(node, {key: value for key, value in generator.shallow(node).items() if key != name})


def _values_to_try(generator: ObjectGenerator, node: Node) -> Iterator[Json]:
    if node is not generator.root and not node.subfields:
        ordinary = generator.usable(node)
        is_tested = any(generator.has_tested(node, value) for value in ordinary)
        if node.finite_values:
            yield from ordinary
        elif not is_tested:
            yield from ordinary[:1]
        yield from generator.values(node).boundary
    elif node.properties:
        yield generator.minimal(node)
    else:
        for size in range(SEVERAL + 1):
            if node.accepts(value := generator.collection(node, size)):
                yield value
