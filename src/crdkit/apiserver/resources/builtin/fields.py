"""Helpers for reading and defaulting the fields of built-in objects and showing them in tables and errors."""

from collections.abc import Mapping

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.paths import FieldPath, parse_constant
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import value_at
from crdkit.apiserver.registry.strategy import FieldGetter


def set_missing(struct: JsonObject, /, **defaults: object) -> None:
    """Add each keyword argument to the dict ``struct``, unless it already has that key."""
    for name, value in defaults.items():
        struct.setdefault(name, value)


def string_field(path: str) -> FieldGetter:
    """Return a function that reads the string at a dotted path such as ``status.phase``, or "" if it is absent."""
    names = list(map(str, parse_constant(path)))
    return lambda obj: value_at(obj, *names) or ""


def internal_struct(go_type: str, value: JsonObject, go_names: Mapping[str, str]) -> fmt.Typed:
    """Wrap a dict of strings so that an error prints it as a Go struct, like ``rbac.RoleRef{APIGroup:"a"}``.

    In that example, ``go_type`` is ``rbac.RoleRef`` and ``go_names`` is ``{"apiGroup": "APIGroup"}``.
    """
    fields = {go_name: value.get(name, "") for name, go_name in go_names.items()}
    literal = ", ".join(f"{go_name}:{fmt.quote(string)}" for go_name, string in fields.items())
    return fmt.Typed(fmt.Ordered(fields), f"{go_type}{{{literal}}}")


def items(parent: JsonObject, name: str, path: FieldPath) -> list[tuple[Json, FieldPath]]:
    """Pair each item of the list ``parent[name]`` with its field path, ``<path>.<name>[<index>]``."""
    if not (values := parent.get(name)):
        return []
    path /= name
    return [(value, path.index(index)) for index, value in enumerate(values)]
