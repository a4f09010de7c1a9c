"""The namespace controller: deletes the content of a terminating namespace, reports what remains, and finalizes it."""

from collections import Counter
from collections.abc import Callable
from dataclasses import field
from typing import Final, override

from crdkit.apiextensions.crd.conditions import Condition, with_conditions
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import PlainTextError, StatusError
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import NAMESPACE, find_kind
from crdkit.apiserver.aggregation.client import ExtensionError
from crdkit.apiserver.aggregation.remote_apis import RemoteAPI
from crdkit.apiserver.controllers.client import controller_user
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.controllers.remote_content import RemoteCollection, deletable_resources
from crdkit.apiserver.registry.delete_options import BACKGROUND
from crdkit.apiserver.registry.encoding.serialization import decode_metadata
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.resources.core.namespace import FINALIZER
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Event
from crdkit.apiserver.trace.decisions import because

DELETION_GRACE_SECONDS: Final = 5.0
"""Delay before a terminating namespace is emptied, as in kube-controller-manager."""
RETRY_SECONDS: Final = 1.0

_POD: Final = find_kind("v1", "Pod")
_USER: Final = controller_user("namespace-controller")
_CLEARED_CONDITIONS: Final = {
    "NamespaceDeletionDiscoveryFailure": ("ResourcesDiscovered", "All resources successfully discovered"),
    "NamespaceDeletionGroupVersionParsingFailure": ("ParsedGroupVersions", "All legacy kube types successfully parsed"),
    "NamespaceDeletionContentFailure": (
        "ContentDeleted",
        "All content successfully deleted, may be waiting on finalization",
    ),
    "NamespaceContentRemaining": ("ContentRemoved", "All content successfully removed"),
    "NamespaceFinalizersRemaining": ("ContentHasNoFinalizers", "All content-preserving finalizers finished"),
}


@record(frozen=False)
class RemainingContent:
    """The content left in a namespace after an attempt to delete all of it."""

    objects: Counter[str] = field(default_factory=Counter)
    """Object counts by ``plural.group``."""
    finalizers: Counter[str] = field(default_factory=Counter)
    """Object counts by finalizer."""
    errors: list[str] = field(default_factory=list)
    undiscovered: list[str] = field(default_factory=list)
    """The API versions of unavailable APIServices, which might have further objects."""
    is_remote: bool = False
    """Whether an extension API server has some of the objects, so that no event will report their removal."""
    waits_for_pods: bool = False
    """Whether pods remain. As on a real cluster, nothing is counted or reported until they are gone."""


def conditions(remaining: RemainingContent) -> list[Condition]:
    """Return the status conditions of a terminating namespace, which report what could not be deleted yet."""
    problems = {}
    if stale := remaining.undiscovered:
        causes = ", ".join(f"{name}: stale GroupVersion discovery: {name}" for name in stale)
        message = f"{len(stale)} failing: unable to retrieve the complete list of server APIs: {causes}"
        problems["NamespaceDeletionDiscoveryFailure"] = (
            "DiscoveryFailed",
            f"Discovery failed for some groups, {message}",
        )
    if errors := sorted(set(remaining.errors)):
        message = f"Failed to delete all resource types, {len(errors)} remaining: {', '.join(errors)}"
        problems["NamespaceDeletionContentFailure"] = ("ContentDeletionFailed", message)
    if remaining.objects:
        message = f"Some resources are remaining: {_describe(remaining.objects, 'has')}"
        problems["NamespaceContentRemaining"] = ("SomeResourcesRemain", message)
    if remaining.finalizers:
        message = f"Some content in the namespace has finalizers remaining: {_describe(remaining.finalizers, 'in')}"
        problems["NamespaceFinalizersRemaining"] = ("SomeFinalizersRemain", message)
    return [Condition(name, str(name in problems), *problems.get(name, ok)) for name, ok in _CLEARED_CONDITIONS.items()]


def _describe(counts: Counter[str], link: str) -> str:
    return ", ".join(f"{name} {link} {count} resource instances" for name, count in sorted(counts.items()))


def _without_finalizer(namespace: JsonObject) -> JsonObject:
    finalizers = [name for name in namespace["spec"]["finalizers"] if name != FINALIZER]
    return {**namespace, "spec": {"finalizers": finalizers} if finalizers else {}}


def _needs_finalizing(namespace: JsonObject) -> bool:
    is_terminating = namespace["metadata"].get("deletionTimestamp") is not None
    return is_terminating and FINALIZER in (namespace.get("spec") or {}).get("finalizers", ())


class NamespaceController(Controller):
    """Deletes everything in a terminating namespace, then removes the namespace's ``kubernetes`` finalizer.

    The cleanup begins ``grace`` seconds after the request to delete the namespace.
    """

    prefix = NAMESPACE.prefix
    workers = 10

    def __init__(self, registry: Registry, *, grace: float = DELETION_GRACE_SECONDS) -> None:
        super().__init__(registry)
        self._grace = grace
        self._terminating: dict[str, bool] = {}
        """For each terminating namespace, whether its grace period is over."""
        self.subscribe("", self._on_content_event)

    @override
    def on_event(self, event: Event) -> None:
        name = event.key.removeprefix(self.prefix)
        if b'"deletionTimestamp"' not in event.value or not _needs_finalizing(json.decode(event.value)):
            self._terminating.pop(name, None)
        elif name not in self._terminating:
            self._terminating[name] = False
            self.queue.add_after(name, self._grace)

    def _on_content_event(self, event: Event) -> None:
        if self._terminating and self._terminating.get(name := event.key.rsplit("/", 2)[-2]):
            self.queue.add(name)

    @override
    async def reconcile(self, key: str) -> None:
        if key not in self._terminating:
            return
        self._terminating[key] = True
        # An API that is discovered only during this pass has not been asked, and so still counts as undiscovered.
        apis = self.registry.remote_apis.listed()
        remaining = await self._delete_content(key, apis)
        remaining.undiscovered = sorted(api.api_version for api in apis if not api.discovered)
        await self._update(key, "status", lambda old: with_conditions(old, *conditions(remaining), now=time.now()))
        if remaining.errors or remaining.undiscovered or remaining.is_remote:
            self.queue.add_after(key, RETRY_SECONDS)
        elif not remaining.objects and not remaining.waits_for_pods:
            await self._update(key, "finalize", _without_finalizer)

    async def _delete_content(self, name: str, apis: list[RemoteAPI]) -> RemainingContent:
        """Delete the pods in a namespace and, once they are gone, everything else (KEP-5080)."""
        remaining, pods = RemainingContent(), self.registry.resource_of(_POD)
        await self._delete_collection(pods, name, remaining)
        if remaining.objects:
            return RemainingContent(waits_for_pods=True)
        async for resource in time_sliced(self.registry.namespaced()):
            if not self._terminating.get(name):  # finalized by hand, and perhaps already recreated
                break
            if resource is not pods:
                await self._delete_collection(resource, name, remaining)
        await self._delete_remote_content(name, apis, remaining)
        return remaining

    async def _delete_remote_content(self, name: str, apis: list[RemoteAPI], remaining: RemainingContent) -> None:
        """Delete a namespace's objects on extension API servers, and add errors and what is left to ``remaining``."""
        client = self.registry.extensions
        for resource in deletable_resources(apis):
            if client is None or not self._terminating.get(name):
                return
            group_resource = f"{resource.plural}.{resource.api.group}"
            try:
                objects = await RemoteCollection(client, resource, name, _USER, self.registry.kube).delete()
            except ExtensionError as error:
                remaining.errors.append(f"{group_resource}: {error}")
                continue
            for metadata in objects:
                remaining.is_remote = True
                remaining.objects[group_resource] += 1
                remaining.finalizers.update(set(metadata.get("finalizers", ())))

    async def _delete_collection(self, resource: Resource, name: str, remaining: RemainingContent) -> None:
        """Delete a resource's objects in the namespace ``name``, and add the error or what is left to ``remaining``."""
        info = resource.info
        prefix = info.key(name, "")
        self.cache.require_readable(prefix)
        if not self.cache.has_prefix(prefix):
            return
        try:
            with because("its Namespace was deleted"):
                await self.client.delete_collection(resource, name, {"propagationPolicy": BACKGROUND}, _USER)
        except (StatusError, PlainTextError) as error:
            remaining.errors.append(str(error))
            return
        async for entry in time_sliced(self.cache.list(prefix).entries):
            remaining.objects[f"{info.plural}.{info.group}"] += 1
            remaining.finalizers.update(set(decode_metadata(entry.value).get("finalizers") or ()))

    async def _update(self, name: str, subresource: str, change: Callable[[JsonObject], JsonObject]) -> None:
        await self.client.update(
            NAMESPACE, name, lambda old: change(old) if self._terminating.get(name) else None, _USER, subresource
        )
