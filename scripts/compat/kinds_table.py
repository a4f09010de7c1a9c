"""Derives from the strategies what crdkit implements for each built-in kind."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta.version import DEFAULT, SUPPORTED
from crdkit.apimachinery.scheme.kinds import BuiltinKind, all_kinds
from crdkit.apiserver.resources.builtin.strategies import strategy_class
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy

_HOOKS: Final = {
    "Defaults": ("set_defaults",),
    "Validation": ("validate", "validate_object", "object_check", "spec_check"),
    "Warnings": ("warnings", "status_warnings", "deprecation_warning"),
    "Columns": ("table", "table_columns"),
}
"""By column, the attributes of a strategy that implement it."""
HEADER: Final = ("Kind", "API version", "Stored", *_HOOKS, "Subresources")


def rows() -> Iterator[tuple[str, ...]]:
    """Yield a row for each kind that the default version serves, in the order of their names."""
    for kind in sorted(all_kinds(DEFAULT), key=lambda kind: (kind.kind, kind.api_version)):
        features = [bool(kind.prefix), *(_overrides(kind, hooks) for hooks in _HOOKS.values())]
        marks = ["Yes" if feature else "-" for feature in features]
        subresources = ", ".join(f"`{subresource.name}`" for subresource in kind.subresources)
        yield kind.kind, _api_version(kind), *marks, subresources or "-"


def _overrides(kind: BuiltinKind, hooks: tuple[str, ...]) -> bool:
    return any(getattr(strategy_class(kind), hook) != getattr(BuiltinStrategy, hook) for hook in hooks)


def _api_version(kind: BuiltinKind) -> str:
    first = next(kube for kube in SUPPORTED if kind.resource_path in {other.resource_path for other in all_kinds(kube)})
    return f"`{kind.api_version}`" if first == SUPPORTED[0] else f"`{kind.api_version}`, from {first}"
