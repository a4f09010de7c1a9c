"""Serves the dynamic resource allocation kinds of resource.k8s.io, such as ResourceClaim and DeviceClass."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import errors, time
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.offload import BudgetExceeded
from crdkit.apimachinery.meta.paths import SPEC, STATUS, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.scheme.kinds import NAMESPACE, BuiltinKind
from crdkit.apimachinery.scheme.types import type_name_for_kind
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.metadata import reset_metadata
from crdkit.apiserver.registry.strategy import FieldGetter
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, TableColumn, column
from crdkit.apiserver.resources.builtin.checks import DNS_LABEL, invalid_if, versioned_format
from crdkit.apiserver.resources.builtin.declarative import declared, declared_immutable
from crdkit.apiserver.resources.builtin.field_types.conditions import validate_conditions
from crdkit.apiserver.resources.builtin.field_types.resource_lists import is_extended
from crdkit.apiserver.resources.builtin.fields import items, string_field
from crdkit.apiserver.resources.builtin.rules import Scope, all_of, struct
from crdkit.apiserver.resources.builtin.strategy import (
    BuiltinStrategy,
    MetadataRules,
    StatusStrategy,
    SubresourceStrategy,
)
from crdkit.apiserver.resources.builtin.updates import immutable_fields, without_existing
from crdkit.apiserver.resources.core.pod.validation.volume_sources import TEMPLATE_METADATA
from crdkit.apiserver.resources.resource import claims, v1beta1
from crdkit.apiserver.resources.resource.common import CONFIGURATION, DRIVER, POOL, SELECTORS, list_of
from crdkit.apiserver.resources.resource.slices import SLICE_SPEC, TAINT
from crdkit.apiserver.resources.resource.status_permissions import missing_permissions

_ADMIN_ACCESS: Final = "resource.kubernetes.io/admin-access"
_EXTENDED_NAME: Final = declared(
    all_of(
        invalid_if(
            lambda name: "/" not in name, "a name must be a domain-prefixed path, such as 'example.com/my-prop'"
        ),
        invalid_if(lambda name: "kubernetes.io/" in name, 'must not have "kubernetes.io/" domain'),
        invalid_if(lambda name: name.startswith("requests."), 'must not have "requests." prefix'),
        versioned_format(lambda name, kube: names.label_key(f"requests.{name}", kube)),
    ),
    before=invalid_if(lambda name: not is_extended(name), "must be a valid extended resource name"),
)
_CLASS_SPEC: Final = struct(
    selectors=SELECTORS,
    config=list_of(32, CONFIGURATION),
    extendedResourceName=_EXTENDED_NAME,
)
_TEMPLATE_SPEC: Final = struct(metadata=TEMPLATE_METADATA, spec=claims.validate_spec)


def _validate_all_devices(selector: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if "all" not in selector:
        return
    for name in ("driver", "pool", "device"):
        if name in selector:
            yield errors.forbidden(path / name, "may not be set when all is set")
    if not selector["all"]:
        yield errors.invalid(path / "all", selector["all"], "must not be equal to false")


_TAINT_SELECTOR: Final = struct(declared(_validate_all_devices), driver=DRIVER, pool=POOL, device=DNS_LABEL)
_TAINT_RULE_SPEC: Final = struct(deviceSelector=_TAINT_SELECTOR, taint=TAINT)


class _ResourceStrategy(BuiltinStrategy):
    """Converts v1beta1 objects, so that they are stored and validated with the fields of the later versions."""

    metadata_rules = MetadataRules(standard_finalizers=True)
    return_deleted_object = True
    table_columns: Sequence[TableColumn] = (NAME_COLUMN, AGE_COLUMN)

    @cached_property
    def stored_type(self) -> str:
        """The name of the Go type that describes the result of `to_storage`."""
        return type_name_for_kind(self.info.stored_api_version, self.kind.kind)

    @override
    def to_storage(self, obj: JsonObject) -> JsonObject:
        return v1beta1.upgrade(obj) if self.kind.version == "v1beta1" else obj

    @override
    def from_storage(self, obj: JsonObject) -> JsonObject:
        if obj["apiVersion"].endswith("/v1beta1"):  # kube-apiserver 1.33 stored it.
            obj = v1beta1.upgrade(obj)
        return v1beta1.downgrade(obj) if self.kind.version == "v1beta1" else obj

    @override
    def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        if ctx.on_event_loop:
            raise BudgetExceeded  # Validation compiles CEL expressions.
        return super().validate(ctx, self.to_storage(new), old and self.to_storage(old))

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        yield from immutable_fields(self.stored_type, new, old, self.kube, *self.immutable_paths)
        if new["spec"] != old["spec"]:
            yield from without_existing(self.validate_object(new), self.validate_object(old), self.kube)


class DeviceClassStrategy(_ResourceStrategy):
    """Validates DeviceClasses."""

    tracks_generation = True
    spec_check = staticmethod(_CLASS_SPEC)


class DeviceTaintRuleStrategy(_ResourceStrategy):
    """Defaults and validates DeviceTaintRules."""

    tracks_generation = True
    spec_check = staticmethod(_TAINT_RULE_SPEC)
    status_resets_metadata = True

    def __init__(self, info: ResourceInfo, kind: BuiltinKind) -> None:
        super().__init__(info, kind)
        if kind.version == "v1":
            self.allow_unconditional_update = False
            self.return_deleted_object = False

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        obj["spec"]["taint"].setdefault("timeAdded", time.now())

    @override
    def prepare_for_update(self, new: JsonObject, old: JsonObject) -> None:
        taint, stored = new["spec"]["taint"], old["spec"]["taint"]
        is_stale = taint["effect"] != stored["effect"] and taint["timeAdded"] == stored.get("timeAdded")
        if is_stale and self.kube.has(Feature.TAINT_EFFECT_RESETS_TIME):
            taint["timeAdded"] = time.now()

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return validate_conditions(new["status"].get("conditions", []), STATUS / "conditions", self.scope)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        if new["spec"].get("deviceSelector") == {} and self.kube.has(Feature.TAINT_SELECTOR_ALL):
            detail = (
                "an empty selector matches every device from every driver in the cluster; "
                "set `all: true` to make this explicit and silence this warning"
            )
            yield errors.field_warning(SPEC / "deviceSelector", detail)


class ResourceClaimTemplateStrategy(_ResourceStrategy):
    """Defaults and validates ResourceClaimTemplates, whose spec is immutable."""

    spec_check = staticmethod(_TEMPLATE_SPEC)
    immutable_paths = ("spec",)

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        for request in obj["spec"].get("spec", obj["spec"])["devices"].get("requests") or ():
            exactly = request if request.get("deviceClassName") else request.get("exactly")  # The first is v1beta1.
            for choice in filter(None, (exactly, *request.get("firstAvailable", ()))):
                if choice.setdefault("allocationMode", "ExactCount") == "ExactCount":
                    choice.setdefault("count", 1)
                _default_tolerations(choice)
        for result in obj.get("status", {}).get("allocation", {}).get("devices", {}).get("results", ()):
            _default_tolerations(result)

    @override
    async def validate_references(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        spec = self.to_storage(new)["spec"]
        requests = items(spec.get("spec", spec)["devices"], "requests", SPEC / "devices")
        paths = [path for request, path in requests if request.get("exactly", {}).get("adminAccess")]
        return [] if old else _authorize_admin_access(ctx, new, paths)


def _state_cell(claim: JsonObject) -> str:
    states = {
        "deleted": "deletionTimestamp" in claim["metadata"],
        "allocated": "allocation" in claim["status"],
        "reserved": "reservedFor" in claim["status"],
    }
    return ",".join(state for state, applies in states.items() if applies) or "pending"


class ResourceClaimStrategy(ResourceClaimTemplateStrategy):
    """Defaults and validates ResourceClaims and their allocation."""

    spec_check = staticmethod(claims.validate_spec)
    table_columns = (NAME_COLUMN, column("State", "The progress of the allocation.", _state_cell), AGE_COLUMN)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        if self.kube.has(Feature.UPDATES_VALIDATED_ONCE):
            yield from declared_immutable(immutable_fields(self.stored_type, new, old, self.kube, "spec"), self.kube)
        else:
            yield from super().validate_update(new, old)

    @override
    def subresource_strategies(self) -> Mapping[str, SubresourceStrategy]:
        status = _ClaimStatusStrategy(self)
        if self.kube.has(Feature.CLAIM_STATUS_RESETS_METADATA):
            status.reset_fields += ("metadata",)
        return {"status": status}

    @override
    def prepare_for_status_update(self, new: JsonObject, old: JsonObject) -> None:
        reset_metadata(new, old)  # In older releases, the writer still owns the metadata that it sent.
        released = claims.allocated_devices(old["status"]) - claims.allocated_devices(new["status"])
        if kept := [device for device in new["status"].pop("devices", ()) if claims.device_id(device) not in released]:
            new["status"]["devices"] = kept

    @override
    def validate_status_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        return claims.validate_status(self.stored_type, new, old, self.kube)


class _ClaimStatusStrategy(StatusStrategy):
    @override
    async def validate_references(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        devices = new["status"].get("allocation", {}).get("devices", {})
        results = items(devices, "results", STATUS / "allocation" / "devices")
        paths = [path for result, path in results if result.get("adminAccess")]
        assert old is not None
        found = [] if "allocation" in old["status"] else _authorize_admin_access(ctx, new, paths)
        if ctx.cluster and self.kube.has(Feature.CLAIM_STATUS_PERMISSIONS):
            authorizer = ctx.cluster.access_control.authorizer
            found += await missing_permissions(authorizer, ctx.request, new["status"], old["status"])
        return found


class ResourceSliceStrategy(_ResourceStrategy):
    """Defaults and validates ResourceSlices, whose pool name, driver and node are immutable."""

    tracks_generation = True
    spec_check = staticmethod(SLICE_SPEC)
    immutable_paths = ("spec.pool.name", "spec.driver", "spec.nodeName")
    selectable_paths = ("spec.nodeName", "spec.driver")
    table_columns = (
        NAME_COLUMN,
        column("Node", "The node that has the devices.", string_field("spec.nodeName")),
        column("Driver", "The driver that published the slice.", string_field("spec.driver")),
        column("Pool", "The pool that the slice is part of.", string_field("spec.pool.name")),
        AGE_COLUMN,
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        for device in obj["spec"].get("devices") or ():
            for taint in device.get("basic", device).get("taints", ()):
                taint.setdefault("timeAdded", time.now())

    @override
    def prepare(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        if old and self.kube.has(Feature.SLICE_UPDATE_SEES_DROPPED_FIELDS) and self.changes_generation(new, old):
            new["metadata"]["generation"] = old["metadata"].get("generation", 0) + 1
        super().prepare(ctx, new, old)

    @override
    def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        sent = (ctx.request.sent_values or {}).get(SPEC / "sharedCounters")
        if sent == [] and self.kube.has(Feature.EMPTY_COUNTER_SETS_ARE_SET):
            new = new | {"spec": {"sharedCounters": []} | new["spec"]}
        return super().validate(ctx, new, old)

    @override
    def warnings(self, new: JsonObject, old: JsonObject | None) -> Iterator[str]:
        driver = new["spec"]["driver"]
        if driver != driver.lower() and self.kube.has(Feature.DRIVER_CASE_WARNING):
            detail = f'driver names should be lowercase; "{driver}" contains uppercase characters'
            yield errors.field_warning(SPEC / "driver", detail)

    @override
    def selectable_fields(self) -> Mapping[str, FieldGetter]:
        fields = dict(super().selectable_fields())
        if self.kube.has(Feature.SLICE_POOL_SELECTOR):
            fields["spec.pool.name"] = string_field("spec.pool.name")
        return fields

    @override
    def unselectable_field_message(self, field: str) -> str:
        return f"field label not supported for {self.info.api_version}, Kind=ResourceSlice: {field}"


def _default_tolerations(request: JsonObject) -> None:
    for toleration in request.get("tolerations", ()):
        toleration.setdefault("operator", "Equal")


def _authorize_admin_access(ctx: WriteContext, obj: JsonObject, paths: list[FieldPath]) -> list[FieldError]:
    """Return an error if the requests or results at ``paths`` ask for admin access in a namespace that forbids it."""
    if not paths or ctx.cluster is None:
        return []
    namespace = ctx.cluster.cache.get(NAMESPACE.prefix + obj["metadata"]["namespace"])
    if namespace and json.decode(namespace.value)["metadata"].get("labels", {}).get(_ADMIN_ACCESS) == "true":
        return []
    detail = f"admin access to devices requires the `{_ADMIN_ACCESS}: true` label on the containing namespace"
    return [errors.forbidden(paths[0] / "adminAccess", detail)]
