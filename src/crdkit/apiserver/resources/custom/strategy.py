"""Prepares and validates writes to custom resources: sets metadata.generation, and checks the schema and CEL rules."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final, override

from crdkit.apiextensions.crd.model import CRD, CRDVersion
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import Check, FieldError, warning_about
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.offload import BudgetExceeded
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.status import StatusError, failure, forbidden
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.validation import names, objectmeta
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.metadata import METADATA_PATH, reset_metadata
from crdkit.apiserver.registry.strategy import FieldGetter, Strategy, equal_except
from crdkit.apiserver.registry.tables.jsonpath import JSONPath, JSONPathError
from crdkit.apiserver.registry.tables.printer_columns import custom_table
from crdkit.apiserver.registry.tables.table import Table
from crdkit.apiserver.resources.custom import scale_fields

INLINE_COST_BUDGET: Final = 10_000
"""The CEL cost, a few milliseconds' worth, beyond which validation moves to a worker thread."""

type FindCRD = Callable[[str], CRD | None]
"""Returns the current state of the CRD with a given name."""


class CustomStrategy(Strategy):
    """Prepares and validates the custom resources of one CRD version, and supplies their printer columns."""

    def __init__(self, info: ResourceInfo, version: CRDVersion, find_crd: FindCRD) -> None:
        super().__init__(info)
        self._version = version
        self._find_crd = find_crd

    @override
    def table(self) -> Table:
        return custom_table(self._version.columns)

    @override
    def selectable_fields(self) -> Mapping[str, FieldGetter]:
        return {path.removeprefix("."): _field_getter(path) for path in self._version.selectable_fields}

    @override
    def deprecation_warning(self) -> str | None:
        return self._version.deprecation_warning

    @override
    def check_create_allowed(self, ctx: WriteContext, name: str) -> None:
        crd = self._find_crd(self._version.crd.name)
        if crd is None:
            return
        is_deleted = crd.raw["metadata"].get("deletionTimestamp") and self.kube.has(Feature.DELETED_CRD_IS_TERMINATING)
        if not (crd.terminating or is_deleted):
            return
        message = "create not allowed while custom resource definition is terminating"
        if self.kube.has(Feature.TERMINATING_CRD_FORBIDS_CREATE):
            raise forbidden(self.info.group_resource, name, message)
        if ctx.request.verb == "create":
            details = {"group": self.info.group, "kind": self.info.plural}
            raise StatusError(failure(405, "MethodNotAllowed", message, details))

    @override
    def prepare(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if self._version.has_status:
            self.ignore_field(new, old or {}, "status")
        if old is None:
            new["metadata"]["generation"] = 1
        elif not equal_except(new, old, "metadata") or (ctx.applied and ctx.applied.changes_content(new)):
            new["metadata"]["generation"] = old["metadata"].get("generation", 0) + 1

    @override
    def defaults_of(self, obj: JsonObject, name: str) -> Sequence[Json]:
        probes: list[JsonObject] = [{}, {name: {}}]
        for probe in probes:
            self._version.compiled.apply_defaults(probe)
        return [probe.get(name) for probe in probes]

    @override
    def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        field_errors = list(self._validate_type(new))
        if not field_errors:
            field_errors = [*self._validate_metadata(ctx, new, old), *self._validate_content(ctx, new, old)]
        return field_errors + self._validate_rules(ctx, new, old, field_errors)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterable[str]:
        if not (finalizers := new["metadata"].get("finalizers")):
            return ()
        existing = old["metadata"].get("finalizers") or [] if old else []
        return () if finalizers == existing else objectmeta.finalizer_warnings(sorted(set(finalizers)), existing)

    def _validate_type(self, obj: JsonObject) -> Iterator[FieldError]:
        for field, expected in (("kind", self.info.kind), ("apiVersion", self.info.api_version)):
            if obj.get(field) != expected:
                yield errors.invalid(ROOT / field, obj.get(field) or "", f"must be {expected}")

    def _validate_metadata(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        if old is None:
            found = objectmeta.check_create(
                new["metadata"],
                METADATA_PATH,
                namespaced=self.info.namespaced,
                name_check=names.dns1123_subdomain,
                kube=self.kube,
            )
        elif ctx.metadata_errors:
            found = objectmeta.check_update(new["metadata"], old["metadata"], METADATA_PATH, kube=self.kube)
        else:
            return []  # This check can only repeat those errors.
        return objectmeta.with_declared_errors(found, METADATA_PATH, self.kube) if found else found

    def _validate_content(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> Iterator[FieldError]:
        yield from self._version.compiled.validate(new, old, inline=ctx.on_event_loop)
        if (scale := self._version.scale) is not None:
            yield from scale_fields.validate_replicas(new, scale.spec_path)
            yield from scale_fields.validate_status(new, scale)

    def _validate_rules(
        self, ctx: WriteContext, new: JsonObject, old: JsonObject | None, earlier: list[FieldError]
    ) -> list[FieldError]:
        """Evaluate the CRD's CEL rules (x-kubernetes-validations) and return their errors.

        The rules are skipped if ``earlier``, the errors found so far, include ones such as a wrong type or size.
        Raises `BudgetExceeded` if the work is too slow for the event loop and must be redone in a thread.
        """
        schema = self._version.compiled
        if not schema.has_rules:
            return []
        if earlier and schema.blocks_rules(earlier):
            message = (
                "some validation rules were not checked because the object was invalid; "
                "correct the existing errors to complete validation"
            )
            return [replace(errors.invalid(ROOT, None, message), check=Check(has_run=False))]
        if ctx.on_event_loop and schema.has_cold_rules:
            raise BudgetExceeded
        if schema.rules is None:
            return []
        results = schema.rules.validate(
            ctx.applied.restore(new) if ctx.applied else new,
            old,
            inline_budget=INLINE_COST_BUDGET if ctx.on_event_loop else None,
            uid="" if ctx.options.dry_run else (old or new)["metadata"].get("uid", ""),
        )
        ctx.request.warnings += [warning_about(error.path, error.text(self.kube)) for error in results.warnings]
        return results.errors


class CustomStatusStrategy(CustomStrategy):
    """The /status subresource, which ignores everything but the status."""

    @override
    def prepare(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        assert old is not None
        if any(self._validate_type(new)):
            ctx.canonical = False  # An object that names another type was not pruned by this version's schema.
        for name in (new.keys() | old.keys()) - {"metadata", "status"}:
            self.ignore_field(new, old, name)
        reset_metadata(new, old)

    @override
    def _validate_content(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> Iterator[FieldError]:
        yield from self._version.compiled.validate_status(new, old, inline=ctx.on_event_loop)
        if (scale := self._version.scale) is not None:
            yield from scale_fields.validate_status(new, scale)


def _field_getter(json_path: str) -> FieldGetter:
    """Return a function that reads one of a CRD's selectableFields from an object, as a string for field selectors.

    That function returns "" if the field is absent or ``json_path`` is invalid.
    """
    try:
        path = JSONPath(json_path)
    except JSONPathError:
        return lambda _: ""

    def get(obj: JsonObject) -> str:
        _, value = path.first(obj)
        return "" if value is None else fmt.format_value(value)

    return get
