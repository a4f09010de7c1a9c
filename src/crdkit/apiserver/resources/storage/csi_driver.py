"""Defaults, validation and table columns for CSIDrivers (storage.k8s.io/v1)."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError, warning_about
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, TableColumn, column
from crdkit.apiserver.resources.builtin.checks import TOKEN_LIFETIME, invalid_if, one_of
from crdkit.apiserver.resources.builtin.declarative import as_promoted
from crdkit.apiserver.resources.builtin.rules import all_of, each, struct, unique
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, MetadataRules

_DEFAULTS: Final = {
    "attachRequired": True,
    "podInfoOnMount": False,
    "storageCapacity": False,
    "fsGroupPolicy": "ReadWriteOnceWithFSType",
    "requiresRepublish": False,
    "seLinuxMount": False,
}
_SPEC: Final = struct(
    fsGroupPolicy=one_of("File", "None", "ReadWriteOnceWithFSType"),
    tokenRequests=all_of(unique("audience"), each(struct(expirationSeconds=TOKEN_LIFETIME))),
    volumeLifecycleModes=each(one_of("Persistent", "Ephemeral"), indexed=False),
    nodeAllocatableUpdatePeriodSeconds=invalid_if(
        lambda seconds: seconds < 10, "must be greater than or equal to 10 seconds"
    ),
)


def _flag_column(name: str, description: str) -> TableColumn:
    return column(
        name[0].upper() + name[1:], description, lambda obj: obj["spec"].get(name, False), cell_type="boolean"
    )


def _audiences_cell(obj: JsonObject) -> str:
    requests = obj["spec"].get("tokenRequests")
    return ",".join(request["audience"] for request in requests) if requests else "<unset>"


class CSIDriverStrategy(BuiltinStrategy):
    """Defaults and validates CSIDrivers. ``metadata.generation`` stays unset until the spec is first updated."""

    allow_unconditional_update = False
    return_deleted_object = True
    tracks_generation = True
    metadata_rules = MetadataRules(standard_finalizers=True)
    table_columns = (
        NAME_COLUMN,
        _flag_column("attachRequired", "Whether volumes must be attached before they are mounted."),
        _flag_column("podInfoOnMount", "Whether mount calls describe the pod."),
        _flag_column("storageCapacity", "Whether the scheduler considers the driver's capacity."),
        column("TokenRequests", "The audiences of the tokens that the driver receives.", _audiences_cell),
        _flag_column("requiresRepublish", "Whether volumes are published again periodically."),
        column("Modes", "The volume lifecycle modes.", lambda obj: ",".join(obj["spec"]["volumeLifecycleModes"])),
        AGE_COLUMN,
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        obj["spec"] = {**_DEFAULTS, "volumeLifecycleModes": ["Persistent"], **obj["spec"]}
        if self.kube.has(Feature.VOLUME_LIMIT_SCALING):
            obj["spec"].setdefault("preventPodSchedulingIfMissing", False)

    @override
    def prepare_for_create(self, obj: JsonObject) -> None:
        del obj["metadata"]["generation"]

    @override
    def validate_object(self, obj: JsonObject) -> Iterator[FieldError]:
        spec = obj["spec"]
        yield from _SPEC(spec, SPEC, self.scope)
        if "serviceAccountTokenInSecrets" in spec and "tokenRequests" not in spec:
            detail = "serviceAccountTokenInSecrets is set but no tokenRequests are specified"
            yield errors.invalid(SPEC / "serviceAccountTokenInSecrets", spec["serviceAccountTokenInSecrets"], detail)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from self.validate_object(new)
        for error in self.validate_unchanged(new, old, "spec.attachRequired"):
            is_misspelled = not self.kube.has(Feature.STORAGE_ERROR_WORDING)
            yield replace(error, path=SPEC / "attachedRequired") if is_misspelled else error
        yield from as_promoted(self.validate_unchanged(new, old, "spec.volumeLifecycleModes"), self.kube)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        requests = new["spec"].get("tokenRequests")
        if not requests or (old and requests == old["spec"].get("tokenRequests")):
            return
        if "serviceAccountTokenInSecrets" not in new["spec"] and self.kube.has(Feature.CSI_TOKEN_SECRETS):
            yield warning_about(
                SPEC,
                "spec.serviceAccountTokenInSecrets is unset; if supported by this CSI driver, set to true to prevent "
                "possible logging of tokens in volume attributes",
            )
