"""The controllers that remove the protection finalizers of storage objects and pod groups that are no longer in use.

See https://kubernetes.io/docs/concepts/storage/persistent-volumes/#storage-object-in-use-protection.
"""

from abc import abstractmethod
from typing import ClassVar, Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import BuiltinKind, find_kind
from crdkit.apiserver.controllers.client import controller_user, ignore_concurrent_changes
from crdkit.apiserver.controllers.controller import Controller, is_terminating
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Event

_POD: Final = find_kind("v1", "Pod")
_CLAIM: Final = find_kind("v1", "PersistentVolumeClaim")
_VOLUME: Final = find_kind("v1", "PersistentVolume")


class _ProtectionController(Controller):
    """The base class of controllers that delay the deletion of an object, such as a claim, while it is in use.

    It removes the protection finalizer from a terminating object of ``kind`` once no object of ``user_kinds``, such
    as a pod, uses it.
    """

    kind: BuiltinKind
    user_kinds: tuple[BuiltinKind, ...]
    short_name: str
    domain: ClassVar[str] = "kubernetes.io"
    """The finalizer is ``DOMAIN/SHORT_NAME-protection``."""

    def __init__(self, registry: Registry) -> None:
        super().__init__(registry)
        self._blockers: dict[str, str] = {}
        """For each object that is still in use, the key of one of its users."""
        for kind in self.user_kinds:
            self.subscribe(kind.prefix, self._on_user_event)

    @abstractmethod
    def uses(self, user: JsonObject, obj: JsonObject) -> bool:
        """Return whether the object ``user``, such as a pod, still uses the terminating ``obj``, such as a claim."""

    @override
    def on_event(self, event: Event) -> None:
        if event.key in self._blockers or is_terminating(event.value):
            self.queue.add(event.key)

    def _on_user_event(self, event: Event) -> None:
        self.queue.add(*(key for key, blocker in self._blockers.items() if blocker == event.key))

    @override
    async def reconcile(self, key: str) -> None:
        self._blockers.pop(key, None)
        if (entry := self.cache.get(key)) is None or not is_terminating(entry.value):
            return
        obj, finalizer = json.decode(entry.value), f"{self.domain}/{self.short_name}-protection"
        if finalizer not in obj["metadata"].get("finalizers", ()):
            return
        if blocker := await self._find_user(obj):
            self._blockers[key] = blocker
            return
        remaining = [name for name in obj["metadata"]["finalizers"] if name != finalizer]
        user = controller_user(f"{self.short_name}-protection-controller")
        with ignore_concurrent_changes():
            await self.client.patch_metadata(
                self.registry.resource_of(self.kind), entry, {"finalizers": remaining}, user
            )

    async def _find_user(self, obj: JsonObject) -> str | None:
        scope = f"{obj['metadata']['namespace']}/" if self.kind.namespaced else ""
        for kind in self.user_kinds:
            self.cache.require_readable(kind.prefix + scope)
            async for listed in time_sliced(self.cache.list(kind.prefix + scope).entries):
                if (entry := self.cache.get(listed.key)) and self.uses(json.decode(entry.value), obj):
                    return entry.key
        return None


class ClaimProtectionController(_ProtectionController):
    """Delays the deletion of a PersistentVolumeClaim while a scheduled pod refers to it."""

    kind, user_kinds, short_name = _CLAIM, (_POD,), "pvc"
    prefix = kind.prefix

    @override
    def uses(self, user: JsonObject, obj: JsonObject) -> bool:
        volumes = user["spec"].get("volumes", ()) if "nodeName" in user["spec"] else ()
        claims = {volume.get("persistentVolumeClaim", {}).get("claimName") for volume in volumes}
        if user["metadata"].get("deletionGracePeriodSeconds") != 0:  # A stopped pod may be waiting for its own claims.
            claims |= {f"{user['metadata']['name']}-{volume['name']}" for volume in volumes if "ephemeral" in volume}
        return obj["metadata"]["name"] in claims


class VolumeProtectionController(_ProtectionController):
    """Delays the deletion of a PersistentVolume while it is bound to a claim that exists."""

    kind, user_kinds, short_name = _VOLUME, (_CLAIM,), "pv"
    prefix = kind.prefix

    @override
    def uses(self, user: JsonObject, obj: JsonObject) -> bool:
        reference = {"uid": user["metadata"]["uid"], **obj["spec"].get("claimRef", {})}
        is_claim = all(reference.get(name) == user["metadata"][name] for name in ("namespace", "name", "uid"))
        return is_claim and obj["status"].get("phase") == "Bound"


class AttributesClassProtectionController(_ProtectionController):
    """Delays the deletion of a VolumeAttributesClass while a claim or volume names it."""

    kind, user_kinds, short_name = find_kind("storage.k8s.io/v1", "VolumeAttributesClass"), (_CLAIM, _VOLUME), "vac"
    prefix = kind.prefix

    @override
    def uses(self, user: JsonObject, obj: JsonObject) -> bool:
        classes = user["spec"].get("volumeAttributesClassName"), user["status"].get("currentVolumeAttributesClassName")
        return obj["metadata"]["name"] in classes


class PodGroupProtectionController(_ProtectionController):
    """Delays the deletion of a PodGroup while it has active pods, and that of a CompositePodGroup while it has groups.

    ``kind`` is one of the ``group_kinds``, which has a served version of each.
    """

    domain = "scheduling.k8s.io"

    def __init__(self, registry: Registry, kind: BuiltinKind, group_kinds: tuple[BuiltinKind, ...]) -> None:
        self.kind, self.prefix, self.short_name = kind, kind.prefix, kind.singular
        self.user_kinds = (_POD,) if kind.kind == "PodGroup" else group_kinds
        super().__init__(registry)

    @override
    def uses(self, user: JsonObject, obj: JsonObject) -> bool:
        name = obj["metadata"]["name"]
        if user["kind"] != _POD.kind:
            return bool(user["spec"].get("parentCompositePodGroupName") == name)
        is_member = user["spec"].get("schedulingGroup", {}).get("podGroupName") == name
        return is_member and user["status"].get("phase") not in ("Succeeded", "Failed")
