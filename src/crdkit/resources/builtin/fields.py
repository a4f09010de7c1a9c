"""Helpers for defaulting the fields of built-in objects and showing them in selectors, tables and errors."""

from __future__ import annotations

from collections.abc import Mapping

from crdkit.gocompat import fmt
from crdkit.meta.types import JsonObject
from crdkit.registry.strategy import FieldGetter


def set_missing(struct: JsonObject, /, **defaults: object) -> None:
    """Set the fields that a struct lacks to their defaults."""
    for name, value in defaults.items():
        struct.setdefault(name, value)


def string_field(path: str) -> FieldGetter:
    """Return a function that reads the string at a dotted path such as ``status.phase``, or "" if it is absent."""
    *parents, leaf = path.split(".")

    def get(obj: JsonObject) -> str:
        for name in parents:
            obj = obj.get(name) or {}
        return obj.get(leaf) or ""

    return get


def internal_struct(go_type: str, value: JsonObject, go_names: Mapping[str, str]) -> fmt.Typed:
    """Wrap an object of string fields so that an error message prints it as a Go struct, as kube-apiserver does.

    ``go_type`` is the struct's name. ``go_names`` maps JSON field names to Go's, such as ``apiGroup`` to
    ``APIGroup``.
    """
    fields = {go_name: value.get(name, "") for name, go_name in go_names.items()}
    literal = ", ".join(f"{go_name}:{fmt.quote(string)}" for go_name, string in fields.items())
    return fmt.Typed(fmt.Ordered(fields), f"{go_type}{{{literal}}}")
