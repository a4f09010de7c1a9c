"""Lists the cases that random objects may have missed, such as one value of an enum or an empty list.

Each case is yielded as a function that generates a small object, or returns None if it finds no valid object. If the
conversion fails for that object, the test makes the generator avoid the cause, and calls the function again.
"""

from collections.abc import Callable, Iterator
from functools import partial

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.versions.tester.generate.field_values import SEVERAL
from crdkit.checkers.versions.tester.generate.objects import ObjectGenerator
from crdkit.checkers.versions.tester.generate.unions import Union


def selections(generator: ObjectGenerator, union: Union) -> Iterator[Callable[[], JsonObject | None]]:
    """Yield the cases of a union: each value of its selector without a member and with it, and each member alone.

    For example, Shipwright's webhook crashes on a source that has ``type: OCI`` but no ``ociArtifact``.
    """
    for value, members in union.selects.items():
        yield partial(_selecting, generator, union, value, "")
        for member in members:
            yield partial(_selecting, generator, union, value, member)
            yield partial(_without_selector, generator, union, value, member)


def _without_selector(generator: ObjectGenerator, union: Union, value: str, member: str) -> JsonObject | None:
    """Generate an object that sets a ``member`` of a union, but not the selector."""
    obj = _selecting(generator, union, value, member)
    return obj and paths.replace(obj, generator.paths[union.node] / union.selector, ABSENT)


def _selecting(generator: ObjectGenerator, union: Union, value: str, member: str) -> JsonObject | None:
    """Generate an object whose union has ``value`` in its selector, and sets ``member`` unless that is "".

    The other members are left out, unless the conversion is known to fail without them.
    """
    node = union.node
    omitted = {name for name in union.members if not generator.avoids(node.properties[name], ABSENT)}
    fields = {name: item for name, item in generator.shallow(node).items() if name not in omitted}
    fields[union.selector] = value
    if member:
        fields[member] = generator.shallow(node.properties[member])
    return generator.embed(node, fields)


def untested(generator: ObjectGenerator, node: Node) -> Iterator[Callable[[], JsonObject | None]]:
    """Yield the cases that the field ``node`` has not been tested with.

    The cases are its values or sizes, list items that differ in only one key, and the absence of each optional
    subfield.
    """
    if generator.is_excluded(node):
        return
    for value in _values_to_try(generator, node):
        # A value from a sample has been tested only in that sample, and may select a branch of the conversion.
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
    """Yield a case for each unusual value, such as a very long string, that the field ``node`` has not had."""
    if node is generator.root or node.subfields or generator.is_excluded(node):
        return
    for value in generator.not_avoided(node, generator.values(node).unusual):
        # The test of an earlier case may have removed the field's remaining unusual values.
        if not generator.has_tested(node, value) and value in generator.values(node).unusual:
            yield partial(generator.around, node, value)


def _differing_in(generator: ObjectGenerator, node: Node, key: str) -> JsonObject | None:
    """Generate an object in which two items of a list differ in only one of their keys, as 53/TCP and 53/UDP do.

    A conversion that looks items up by the other keys loses one of the two.
    """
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
    """Generate an object in which the field ``node`` has its scalars, but lacks the subfield ``name``."""
    return generator.around(node, {key: value for key, value in generator.shallow(node).items() if key != name})


def _values_to_try(generator: ObjectGenerator, node: Node) -> Iterator[Json]:
    """Yield the values that a field must have had by the end of the test.

    An enum or a Boolean needs all its values, and another scalar needs one ordinary value. Both also need their
    boundary values. An object needs its smallest value. A list or a map needs no item, one item and two items.
    """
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
