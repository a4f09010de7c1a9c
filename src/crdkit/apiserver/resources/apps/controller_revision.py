"""Validation and table columns for ControllerRevisions (apps/v1)."""

from collections.abc import Iterator
from typing import override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.checks import NON_NEGATIVE
from crdkit.apiserver.resources.builtin.strategy import CORE_METADATA_RULES, BuiltinStrategy


def _controller(obj: JsonObject) -> str:
    for owner in obj["metadata"].get("ownerReferences", ()):
        if owner.get("controller"):
            group = owner["apiVersion"].rpartition("/")[0]
            kind = f"{owner['kind']}.{group}" if group else owner["kind"]
            return f"{kind.lower()}/{owner['name']}"
    return "<none>"


class ControllerRevisionStrategy(BuiltinStrategy):
    """Validates ControllerRevisions, whose ``data`` is immutable.

    Unlike kube-apiserver, which compares raw bytes, this accepts an update that only reformats the JSON in ``data``.
    """

    metadata_rules = CORE_METADATA_RULES
    table_columns = (
        NAME_COLUMN,
        column("Controller", "The object whose state the revision records.", _controller),
        column("Revision", "The number of the revision.", lambda obj: obj["revision"]),
        AGE_COLUMN,
    )

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        yield from NON_NEGATIVE(obj["revision"], ROOT / "revision", self.scope)
        if obj.get("data") is None:
            yield errors.required(ROOT / "data", "data is mandatory")
        elif not isinstance(obj["data"], dict):
            yield errors.required(ROOT / "data", "data must be a valid JSON object")

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from NON_NEGATIVE(new["revision"], ROOT / "revision", self.scope)
        yield from self.validate_unchanged(new, old, "data")
