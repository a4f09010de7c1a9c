"""Explains an error of the API server whose message does not lead to its cause."""

from typing import Final, NamedTuple

from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, value_at
from crdkit.checkers.dry_run.result import ValidationError


class Advice(NamedTuple):
    """The cause of an error, and the way out."""

    why: str = ""
    fix: str = ""


_SHARED_SELECTABLE_FIELDS: Final = Advice(
    "Kubernetes rejects a CRD whose versions have identical selectableFields but different schemas "
    "(kubernetes/kubernetes#140689).",
    "Make the lists differ: in one version, change the order of the selectable fields, add one, or remove one.",
)


def advice_for(manifest: JsonObject, error: ValidationError) -> Advice:
    """Return the advice for an error in a manifest. It is empty if the server's message has to do."""
    lacks_shared_schema = error.path == SPEC / "selectableFields" and "validations.schema" in error.detail
    if lacks_shared_schema and all(value_at(version, "schema") for version in items_at(manifest, "spec", "versions")):
        return _SHARED_SELECTABLE_FIELDS
    return Advice()
