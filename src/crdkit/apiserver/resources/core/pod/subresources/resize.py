"""The pods/resize subresource, which changes the CPU and memory of a running pod (KEP-1287)."""

from collections.abc import Iterator
from typing import Final, override

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.equality import semantic_equal
from crdkit.apiserver.registry.strategy import copy_field
from crdkit.apiserver.resources.builtin.field_types.resource_lists import ResourceList, milli_value, quantity
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.core.pod.compute import CPU_AND_MEMORY, is_sidecar, qos_class
from crdkit.apiserver.resources.core.pod.defaults import set_pod_level_defaults
from crdkit.apiserver.resources.core.pod.subresources.spec_update import WHOLE_POD, SpecUpdateStrategy
from crdkit.apiserver.resources.core.pod.validation.annotations import MIRROR_POD

_LISTS: Final = ("containers", "initContainers")
_SECTIONS: Final = ("requests", "limits")


class ResizeStrategy(SpecUpdateStrategy):
    """Lets CPU and memory change as long as the pod keeps its quality of service class."""

    @override
    def copy_changes(self, spec: JsonObject, requested: JsonObject) -> None:
        keeps_resources = "resources" not in requested and self.kube.has(Feature.LATE_POD_LEVEL_DEFAULTS)
        if self.kube.has(Feature.POD_LEVEL_RESIZE) and not keeps_resources:
            copy_field(spec, requested, "resources")
        for name in _LISTS:
            if _names(spec, name) != _names(requested, name):
                copy_field(spec, requested, name)  # Validation rejects this.
            for container, source in zip(spec.get(name) or (), requested.get(name) or (), strict=True):
                copy_field(container, source, "resources")
                copy_field(container, source, "resizePolicy")
        if self.kube.has(Feature.RESIZE_MEMORY_VOLUMES):
            copy_field(spec, requested, "volumes")
        if self.kube.has(Feature.LATE_POD_LEVEL_DEFAULTS):
            set_pod_level_defaults(spec, self.kube)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> list[FieldError]:
        found = list(self._validate_resize(new, old))
        if not found and self.kube.has(Feature.RESIZE_ERRORS_IN_STAGES):
            found = list(self._validate_fixed_fields(new["spec"], old["spec"]))
        changes_resources = new["spec"].get("resources") != old["spec"].get("resources")
        if not found and changes_resources and not _has_amounts(new["spec"]):
            return [errors.forbidden(SPEC, "only cpu and memory resources are mutable")]
        return found

    def _validate_resize(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        spec, old_spec = new["spec"], old["spec"]
        if kind := self._unsupported_kind(old):
            yield errors.forbidden(WHOLE_POD, f"{kind} cannot be resized")
            return
        yield from super().validate_update(new, old)
        if (qos := old["status"].get("qosClass", "")) != qos_class(spec, self.kube):
            yield errors.invalid(SPEC, qos, "Pod QOS Class may not change as a result of resizing")
        running = [item for item in old["status"].get("containerStatuses", ()) if "running" in item["state"]]
        if running and "resources" not in running[0] and not self.kube.has(Feature.RESIZE_WITHOUT_STATUS):
            yield errors.forbidden(SPEC, "Pod running on node without support for resize")
        yield from self._validate_pod_level(spec, old_spec)
        if mismatches := list(_validate_same_containers(spec, old_spec)):
            yield from mismatches
            return
        for container, before, path in _container_pairs(spec, old_spec):
            if self._is_resizable(before, path):
                yield from self._validate_amounts(container, before, path)
            if not self.kube.has(Feature.RESIZE_ERRORS_IN_STAGES):
                yield from self._validate_fixed_resources(container, before, path)
        yield from _validate_size_limits(spec, old_spec)
        if not self.kube.has(Feature.RESIZE_ERRORS_IN_STAGES):
            yield from self._validate_fixed_volumes(spec, old_spec)

    def _validate_fixed_fields(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        for container, before, path in _container_pairs(new, old):
            yield from self._validate_fixed_resources(container, before, path)
        yield from self._validate_fixed_volumes(new, old)

    def _unsupported_kind(self, pod: JsonObject) -> str | None:
        if "resources" in pod["spec"] and not self.kube.has(Feature.POD_LEVEL_RESIZE):
            return "pods with pod-level resources"
        if MIRROR_POD in pod["metadata"].get("annotations", ()):
            return "static pods"
        return "windows pods" if pod["spec"].get("os") == {"name": "windows"} else None

    def _validate_pod_level(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        if not (_has_amounts(new) or _has_amounts(old)):
            return
        if "resources" in old and "resources" not in new:
            yield errors.forbidden(SPEC / "resources", "pod-level resources cannot be removed")
            return
        for section in _shrunk_sections(new, old):
            yield errors.forbidden(SPEC / "resources" / section, f"pod-level resource {section} cannot be removed")
        if _fixed_resources(new) != _fixed_resources(old):
            yield errors.forbidden(SPEC, "only cpu and memory resources are mutable at pod-level")

    def _is_resizable(self, container: JsonObject, path: FieldPath) -> bool:
        return not _is_init(path) or is_sidecar(container) or self.kube.has(Feature.INIT_CONTAINER_RESIZE)

    def _validate_amounts(self, new: JsonObject, old: JsonObject, path: FieldPath) -> Iterator[FieldError]:
        for section in _shrunk_sections(new, old):
            yield errors.forbidden(path / "resources" / section, f"resource {section} cannot be removed")
        if not self.kube.has(Feature.MEMORY_LIMIT_DECREASE):
            yield from _validate_memory_limit(new, old, path)

    def _validate_fixed_resources(self, new: JsonObject, old: JsonObject, path: FieldPath) -> Iterator[FieldError]:
        if not self._is_resizable(old, path):
            if not semantic_equal("core.v1.Container", new, old, self.kube):
                yield errors.forbidden(SPEC, "resources for non-sidecar init containers are immutable")
            return
        # Older releases see the claims of the old container as removed, so they cannot resize one that has any.
        loses_claims = "claims" in old["resources"] and not self.kube.has(Feature.RESIZE_WITH_CLAIMS)
        unchanged = not loses_claims and new.get("resizePolicy") == old.get("resizePolicy")
        if unchanged and _fixed_resources(new) == _fixed_resources(old):
            return
        if not _is_init(path):
            yield errors.forbidden(SPEC, "only cpu and memory resources are mutable")
        elif self.kube.has(Feature.INIT_CONTAINER_RESIZE):
            yield errors.forbidden(path, "only cpu and memory resources for init or sidecar containers are mutable")
        else:
            yield errors.forbidden(SPEC, "only cpu and memory resources for sidecar containers are mutable")

    def _validate_fixed_volumes(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        if len(new.get("volumes", ())) != len(old.get("volumes", ())):
            yield errors.forbidden(SPEC / "volumes", "volumes may not be added or removed on resize")
        for volume, before, path in _volume_pairs(new, old):
            if volume["name"] != before["name"]:
                yield errors.forbidden(path / "name", "volumes may not be renamed or reordered on resize")
            elif not semantic_equal("core.v1.Volume", _without_size(volume), _without_size(before), self.kube):
                yield errors.forbidden(path, "only sizeLimit of memory-backed emptyDir volumes is mutable on resize")


def _validate_size_limits(new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
    for volume, before, path in _volume_pairs(new, old):
        if volume["name"] != before["name"] or "emptyDir" not in volume or "emptyDir" not in before:
            continue
        if volume["emptyDir"].get("medium") != "Memory" and changes_size_limit(volume, before):
            detail = "sizeLimit is only mutable for memory-backed emptyDir volumes"
            yield errors.forbidden(path / "emptyDir" / "sizeLimit", detail)


def changes_size_limit(volume: JsonObject, old: JsonObject) -> bool:
    """Return whether an update adds, changes or removes the sizeLimit of an emptyDir volume."""
    after = volume.get("emptyDir", {}).get("sizeLimit")
    before = old.get("emptyDir", {}).get("sizeLimit")
    if after is None or before is None:
        return after is not before
    return quantity(after).compare(quantity(before)) != 0


def _without_size(volume: JsonObject) -> JsonObject:
    if "emptyDir" not in volume:
        return volume
    return volume | {"emptyDir": volume["emptyDir"] | {"sizeLimit": None}}


def _volume_pairs(new: JsonObject, old: JsonObject) -> Iterator[tuple[JsonObject, JsonObject, FieldPath]]:
    """Yield each new volume with the old one in its place and its path, if their number is unchanged."""
    if len(new.get("volumes", ())) == len(old.get("volumes", ())):
        for index, (volume, path) in enumerate(items(new, "volumes", SPEC)):
            yield volume, old["volumes"][index], path


def _container_pairs(new: JsonObject, old: JsonObject) -> Iterator[tuple[JsonObject, JsonObject, FieldPath]]:
    for name in _LISTS:
        for (container, path), before in zip(items(new, name, SPEC), old.get(name, ()), strict=True):
            yield container, before, path


def _is_init(path: FieldPath) -> bool:
    return "initContainers" in path


def _names(spec: JsonObject, name: str) -> list[str]:
    return [container["name"] for container in spec.get(name) or ()]


def _amounts(holder: JsonObject, section: str) -> ResourceList:
    amounts: ResourceList = holder.get("resources", {}).get(section, {})
    return amounts


def _has_amounts(spec: JsonObject) -> bool:
    return any(_amounts(spec, section) for section in _SECTIONS)


def _shrunk_sections(new: JsonObject, old: JsonObject) -> list[str]:
    """Return which of ``"requests"`` and ``"limits"`` lose an entry in a resize of a container or pod.

    For example, removing ``limits.cpu`` gives ``["limits"]``.
    """
    return [section for section in _SECTIONS if _amounts(old, section).keys() - _amounts(new, section).keys()]


def _fixed_resources(holder: JsonObject) -> object:
    """Return the parts of a container's or pod's ``resources`` that a resize may not change, for comparison.

    These are ``claims``, and all requests and limits other than CPU and memory.
    """
    amounts = {
        (section, name): milli_value(value)
        for section in _SECTIONS
        for name, value in _amounts(holder, section).items()
        if name not in CPU_AND_MEMORY
    }
    return amounts, holder.get("resources", {}).get("claims")


def _validate_same_containers(new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
    for name in _LISTS:
        after, before = _names(new, name), _names(old, name)
        if len(after) != len(before):
            yield errors.forbidden(SPEC / name, f"{name} may not be added or removed on resize")
            continue
        for index, container_name in enumerate(after):
            if container_name != before[index]:
                yield errors.forbidden(
                    (SPEC / name).index(index) / "name", f"{name} may not be renamed or reordered on resize"
                )


def _validate_memory_limit(new: JsonObject, old: JsonObject, path: FieldPath) -> Iterator[FieldError]:
    after, before = _amounts(new, "limits").get("memory"), _amounts(old, "limits").get("memory")
    restarts = {"resourceName": "memory", "restartPolicy": "RestartContainer"} in new.get("resizePolicy", ())
    if after and not restarts and (before is None or milli_value(after) < milli_value(before)):
        detail = f"memory limits cannot be {'decreased' if before else 'added'} unless resizePolicy is RestartContainer"
        yield errors.forbidden((path / "resources" / "limits").key("memory"), detail)
