"""An in-memory API server with no network listener, to which ``crdkit validate`` applies manifests.

Whether a manifest is accepted depends on the request that carries it, and a create, kubectl's merge, Helm's patch and
server-side apply all send different ones. `TargetCluster` builds the request of each tool. It can also put an existing
object straight into storage, since that object may be older than the rules that would now reject it.
"""

import asyncio
import enum
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, suppress
from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import METADATA, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.values import deep_copy, is_empty, items_at, mapping_at, string_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import NAMESPACE
from crdkit.apimachinery.scheme.protobuf import envelope
from crdkit.apiserver.auth.user import AUTHENTICATED, MASTERS, User
from crdkit.apiserver.controllers.client import Client, ignore_concurrent_changes
from crdkit.apiserver.controllers.manager import CRDControllers
from crdkit.apiserver.conversion.converter import Converter, NoneConverter
from crdkit.apiserver.conversion.factory import ConverterFactory
from crdkit.apiserver.managedfields import last_applied
from crdkit.apiserver.registry import limits, metadata
from crdkit.apiserver.registry.encoding.codec import ObjectDecodeError
from crdkit.apiserver.registry.encoding.patch_types import APPLY_PATCH
from crdkit.apiserver.registry.request import Query, Request, Response
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.resources.bootstrap.objects import new_namespace
from crdkit.apiserver.resources.bootstrap.seeding import seed
from crdkit.apiserver.resources.builtin.resource import BuiltinResource
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver
from crdkit.apiserver.storage.types import ABSENT, Entry
from crdkit.checkers.dry_run import kubectl_apply
from crdkit.checkers.dry_run.result import (
    ValidationResult,
    error_at,
    status_errors,
    unknown_field_paths,
)
from crdkit.checkers.manifests.parse.identity import is_crd, namespace_and_name, object_key
from crdkit.options.declarations import Options
from crdkit.options.values import DEFAULT_OPTIONS

_ADMIN: Final = User("admin", (MASTERS, AUTHENTICATED))
_ALL_ADDRESSES: Final = ("0.0.0.0/0", "::/0")
"""Service networks differ between clusters, so by default every address of both families is allowed."""
_GENERATED: Final = ("uid", "resourceVersion", "creationTimestamp", "managedFields")
_WITHOUT_RULES: Final = ("ServiceAccount",)
"""The kinds of which Kubernetes itself validates only the types and metadata."""


class Method(enum.StrEnum):
    """How manifests are sent to the server."""

    CREATE_OR_UPDATE = "create-or-update"
    CREATE = "create"
    CLIENT_SIDE = "client-side"
    SERVER_SIDE = "server-side"


@record
class DeployClient:
    """The client that deploys manifests. ``force_conflicts`` applies to server-side apply."""

    method: Method = Method.CREATE_OR_UPDATE
    field_manager: str = last_applied.KUBECTL
    force_conflicts: bool = False
    annotates: bool = True
    """Whether client-side apply records the manifest in an annotation, which limits its size and needs its name."""
    user: User = _ADMIN
    patches_from: JsonObject | None = None
    """For a client-side update by Helm, the object's manifest in the release, which is empty if it is not known."""


DEFAULT_DEPLOYER: Final = DeployClient()


class _WithoutWebhooks(ConverterFactory):
    @override
    def converter(self, crd_name: str, conversion: JsonObject, kube: KubeVersion) -> Converter:
        return NoneConverter()


@asynccontextmanager
async def start_cluster(kube: KubeVersion, service_ranges: Sequence[str] = ()) -> AsyncIterator[TargetCluster]:
    """Run an in-memory API server for validating manifests, for the duration of an ``async with`` block."""
    cache = Cache(MemoryDriver())
    await cache.start()
    options: Options = DEFAULT_OPTIONS | {"service_cluster_ip_range": ",".join(service_ranges or _ALL_ADDRESSES)}
    registry = Registry(cache, kube, controllers=False, conversion=_WithoutWebhooks(), options=options)
    try:
        await registry.start(CRDControllers(registry))
        yield TargetCluster(registry)
    finally:
        await registry.stop()
        await cache.close()


class TargetCluster:
    """An in-memory API server to which manifests are applied as with ``kubectl apply``.

    Namespaces are created when they are first used. The manifests passed in are not modified.
    """

    def __init__(self, registry: Registry) -> None:
        self._registry = registry
        self._resources: dict[tuple[str, str, int], Resource | None] = {}
        self._last_applied: dict[str, JsonObject] = {}
        """The manifest of each stored object, by storage key."""
        self._with_managers: set[str] = set()
        """The storage keys of the objects that were restored with their managedFields."""

    def copy(self) -> TargetCluster:
        """Return a client of the same server that remembers the manifests which this one has applied so far."""
        other = TargetCluster(self._registry)
        other._last_applied = dict(self._last_applied)
        other._with_managers = set(self._with_managers)
        return other

    def find(self, manifest: JsonObject) -> Resource | None:
        """Return the resource for a manifest's apiVersion and kind, or None if it is not served."""
        key = string_at(manifest, "apiVersion"), string_at(manifest, "kind"), self._registry.crds.generation
        if key not in self._resources:
            self._resources[key] = self._registry.find_kind(*key[:2])
        return self._resources[key]

    def contains(self, resource: Resource, manifest: JsonObject) -> bool:
        """Return whether an object with a manifest's namespace and name is stored."""
        return self._stored(resource, manifest) is not None

    def uid_of(self, manifest: JsonObject) -> str:
        """Return the UID of the stored object of a manifest, or the empty string if there is none."""
        resource = self.find(manifest)
        entry = self._stored(resource, manifest) if resource else None
        return string_at(json.decode(entry.value), "metadata", "uid") if entry else ""

    def crd_problems(self, name: str) -> list[str]:
        """Return the messages of the conditions that keep a stored CRD from being served."""
        crd = self._registry.crds.get(name)
        conditions = crd.raw["status"].get("conditions") or () if crd and not crd.established else ()
        return [condition["message"] for condition in conditions if condition["status"] == "False"]

    def policy_mistakes(self, policy: JsonObject) -> list[tuple[FieldPath, str]]:
        """Return the field path and message of each type error in an accepted ValidatingAdmissionPolicy."""
        from crdkit.apiserver.resources.admissionregistration.type_checking import (  # noqa: PLC0415 (start-up time)
            TypeChecker,
        )

        registry = self._registry
        return TypeChecker(registry.kinds(), registry.crds.served(), registry.kube).mistakes(policy["spec"])

    def uses_conversion_webhook(self, resource: Resource) -> bool:
        """Return whether a real server would call a webhook to convert the resource's objects."""
        crd = self._registry.crds.get(str(resource.info.group_resource))
        return crd is not None and crd.conversion.get("strategy") == "Webhook"

    async def apply(
        self,
        resource: Resource,
        manifest: JsonObject,
        deployer: DeployClient = DEFAULT_DEPLOYER,
        *,
        dry_run: bool,
        retries: int = 10,
    ) -> ValidationResult:
        """Send a manifest as ``deployer`` would, with fieldValidation=Warn, and again if an operator wrote first."""
        if deployer.method is Method.CLIENT_SIDE and deployer.annotates:
            if not string_at(manifest, "metadata", "name") and string_at(manifest, "metadata", "generateName"):
                message = "cannot use generate name with apply"
                return ValidationResult(400, None, [error_at(METADATA / "generateName", message, "")], message=message)
            namespace = object_key(manifest, namespaced=resource.info.namespaced).namespace
            manifest = kubectl_apply.annotated(manifest, namespace)
        entry = self._stored(resource, manifest)
        try:
            request = await self._request(resource, manifest, entry, deployer, dry_run=dry_run)
            if entry and deployer.patches_from and resource.info.typed:
                live = await resource.main.read(entry)
                if json.decode(request.body) == live:  # Helm does not send an empty patch.
                    return ValidationResult(200, without_metadata(live, *_GENERATED))
        except StatusError as error:  # Reading the stored object may need a conversion webhook.
            return ValidationResult(error.code, None, status_errors(error), message=str(error))
        await self.ensure_namespace(request.namespace)
        try:
            response = await self._registry.handle(request)
            assert isinstance(response, Response)
            body = response.body if isinstance(response.body, bytes) else response.body.joined()
            if dry_run:
                _check_size(resource, manifest, body, entry)
        except StatusError as error:
            if error.code == 409 and retries and self._stored(resource, manifest) != entry:
                return await self.apply(resource, manifest, deployer, dry_run=dry_run, retries=retries - 1)
            errors = status_errors(error)
            unknown_paths = unknown_field_paths(request.warnings)
            return ValidationResult(error.code, None, errors, request.warnings, unknown_paths, str(error))
        if not dry_run:
            self._last_applied[_storage_key(resource, manifest)] = manifest
        obj = json.decode(body)
        if self.uses_conversion_webhook(resource) and resource.info.api_version != resource.info.stored_api_version:
            obj = _decoded(resource, manifest)  # Without the webhook, the storage version has pruned the response.
        obj = without_metadata(obj, *_GENERATED)
        return ValidationResult(response.code, obj, [], request.warnings, unknown_field_paths(request.warnings))

    async def delete(self, resource: Resource, manifest: JsonObject, *, wait: bool = True) -> None:
        """Delete an object like ``kubectl delete``, and ``wait`` for its finalizers. Raises `StatusError`."""
        key = _storage_key(resource, manifest)
        client = Client(self._registry, DEFAULT_DEPLOYER.field_manager)
        with ignore_concurrent_changes():
            await client.delete(resource, key, {"propagationPolicy": "Background"}, DEFAULT_DEPLOYER.user)
        self._last_applied.pop(key, None)
        while wait and (entry := self._stored(resource, manifest)):
            if "deletionTimestamp" not in json.decode(entry.value)["metadata"]:  # A controller has created it again.
                return
            await asyncio.sleep(0.02)

    async def restore(self, resource: Resource, manifest: JsonObject) -> None:
        """Put an object straight into storage, so that later manifests are validated as updates of it.

        It is not validated, since it may predate the current rules. Raises `ObjectDecodeError` if it cannot be
        decoded.
        """
        obj = without_metadata(_decoded(resource, manifest), "resourceVersion")
        meta, key = metadata.metadata_of(obj), _storage_key(resource, manifest)
        metadata.ensure_namespace(meta, resource.info, object_key(obj).namespace)
        if not meta.get("uid"):
            metadata.fill_system_fields(meta)
        meta.setdefault("generation", 1)
        if meta.get("managedFields"):
            self._with_managers.add(key)
        data = (await resource.encode(obj)).data if resource.info.typed else json.encode(obj, sort=True)
        entry = self._stored(resource, manifest)
        await self._registry.cache.put(key, data, expected=entry.revision if entry else ABSENT)
        if applied := kubectl_apply.recorded(obj):
            self._last_applied[key] = applied

    async def forget(self, resource: Resource, manifest: JsonObject) -> None:
        """Remove an object straight from storage, if it is there."""
        if entry := self._stored(resource, manifest):
            await self._registry.cache.delete(entry.key, expected=entry.revision)
            self._last_applied.pop(entry.key, None)
            self._with_managers.discard(entry.key)

    async def restore_history(self, old: JsonObject) -> None:
        """Give a stored object what a create has dropped from ``old``: managedFields, and a CRD's storedVersions.

        An object from a cluster is no manifest, so only what kubectl has recorded on it counts as applied.
        """
        managers = items_at(old, "metadata", "managedFields")
        versions = items_at(old, "status", "storedVersions") if is_crd(old) else []
        resource = self.find(old)
        if resource and string_at(old, "metadata", "uid"):
            self._last_applied[_storage_key(resource, old)] = kubectl_apply.recorded(old) or {}
        if not (resource and (managers or versions) and (entry := self._stored(resource, old))):
            return
        stored = deep_copy(await resource.main.read(entry))
        if versions and all(isinstance(version, str) for version in versions):
            stored["status"]["storedVersions"] = versions
        stored["metadata"]["managedFields"] = managers or stored["metadata"].get("managedFields")
        await self.restore(resource, stored)
        if not managers:
            self._with_managers.discard(entry.key)

    async def restore_quota(self, quota: JsonObject) -> None:
        """Put a ResourceQuota from a cluster straight into storage, with its usage."""
        resource = self.find(quota)
        assert resource is not None  # The core group cannot be turned off.
        await self.restore(resource, quota)

    async def restore_crd(self, crd: JsonObject) -> None:
        """Put a new CRD, which is valid and established, straight into storage."""
        meta = dict(crd["metadata"])
        metadata.fill_system_fields(meta)
        key = self._registry.crd_resource.info.key("", meta["name"])
        await self._registry.cache.put(key, json.encode(crd | {"metadata": meta}), expected=ABSENT)

    def _stored(self, resource: Resource, manifest: JsonObject) -> Entry | None:
        return self._registry.cache.get(_storage_key(resource, manifest)) if resource.info.prefix else None

    async def _request(
        self, resource: Resource, manifest: JsonObject, entry: Entry | None, deployer: DeployClient, *, dry_run: bool
    ) -> Request:
        info = resource.info
        namespace, name = namespace_and_name(manifest, namespaced=info.namespaced)
        query = Query(fieldManager=[deployer.field_manager], fieldValidation=["Warn"])
        query.update({"dryRun": ["All"]} if dry_run else {})
        request = Request("create", info.group, info.version, info.plural, "", namespace, query=query)
        request.user = deployer.user
        request.content_type = "application/json"
        is_exported = string_at(manifest, "metadata", "resourceVersion")
        body = without_metadata(manifest, "resourceVersion") if is_exported else manifest
        if deployer.method is Method.SERVER_SIDE:
            request.verb, request.name, request.content_type = "patch", name, APPLY_PATCH
            # Conflicts are known only for an object that was exported with its managedFields.
            if deployer.force_conflicts or (entry and entry.key not in self._with_managers):
                request.query = Query(query, force=["true"])
        elif entry and deployer.method is not Method.CREATE:
            request.verb, request.name = "update", name
            body = await self._updated(resource, entry, without_metadata(body, "uid"), deployer)
        elif deployer.method is Method.CLIENT_SIDE:
            body = kubectl_apply.created(body)
        request.body = json.encode(body, sort=True)
        return request

    async def _updated(
        self, resource: Resource, entry: Entry, manifest: JsonObject, deployer: DeployClient
    ) -> JsonObject:
        """Return the request body that updates the stored object ``entry`` to match a manifest.

        If the tool is unknown, a custom resource is replaced. A built-in object is merged all the same, to keep fields
        that the server sets, such as a cluster IP, but without the stale defaults and list items that kubectl keeps.
        Helm merges a built-in object as kubectl does, but sends only the chart's changes for a custom resource.
        """
        kube = self._registry.kube
        if (recorded := deployer.patches_from) is not None:
            live = await resource.main.read(entry)
            if not resource.info.typed:
                return kubectl_apply.patched(live, recorded, manifest)
            return kubectl_apply.updated(live, recorded, manifest, kube, merge_lists=bool(recorded))
        is_kubectl = deployer.method is Method.CLIENT_SIDE
        if not (is_kubectl or resource.info.typed):
            return manifest | {"metadata": manifest["metadata"] | {"resourceVersion": str(entry.revision)}}
        live, previous = await resource.main.read(entry), self._last_applied.get(entry.key, {})
        if previous and not is_kubectl:
            with suppress(ObjectDecodeError):
                previous = _without_empty_metadata(_decoded(resource, previous))
        merged = kubectl_apply.updated(
            live, previous, manifest, kube, merge_lists=is_kubectl or bool(previous), is_kubectl=is_kubectl
        )
        is_merge_patch = is_kubectl and deployer.annotates and not resource.info.typed
        return mapping_at(kubectl_apply.with_rounded_changes(live, merged)) if is_merge_patch else merged

    async def ensure_namespace(self, name: str) -> None:
        """Create a namespace, unless it exists or its name is invalid."""
        if names.dns1123_label(name) or self._registry.cache.get(NAMESPACE.prefix + name):
            return
        namespace = without_metadata(new_namespace(name), "managedFields")
        await seed(self._registry.cache, self._registry.builtin(), [namespace])


def without_metadata(obj: JsonObject, *fields: str) -> JsonObject:
    """Return a shallow copy of an object without some metadata fields."""
    if not isinstance(meta := obj.get("metadata"), dict):
        return obj
    return obj | {"metadata": {name: value for name, value in meta.items() if name not in fields}}


def validates_spec(resource: Resource) -> bool:
    """Return whether a resource's objects are validated as in Kubernetes, beyond their types and metadata."""
    if not isinstance(resource, BuiltinResource) or resource.info.kind in _WITHOUT_RULES:
        return True
    strategy = type(resource.strategy)
    return (
        (strategy.spec_check or strategy.object_check) is not None
        or strategy.validate_object is not BuiltinStrategy.validate_object
        or strategy.validate is not BuiltinStrategy.validate
    )


def _storage_key(resource: Resource, manifest: JsonObject) -> str:
    return resource.info.key(*namespace_and_name(manifest, namespaced=resource.info.namespaced))


def _check_size(resource: Resource, manifest: JsonObject, body: bytes, entry: Entry | None) -> None:
    """Raise the `StatusError` that storing the response to a dry run would give. A dry run does not reach etcd."""
    if len(body) <= limits.MAX_ETCD_REQUEST_BYTES or not resource.info.prefix:
        return
    obj = json.decode(body)
    if resource.info.typed and not is_crd(obj):  # A cluster stores these kinds as protobuf, which is smaller.
        body = envelope.encode(obj, resource.info.kube)
    limits.check_size(_storage_key(resource, manifest), body, entry.revision if entry else 0)


def _decoded(resource: Resource, manifest: JsonObject) -> JsonObject:
    obj: JsonObject = deep_copy(manifest)
    resource.main.codec.decode_object(obj)
    return obj


def _without_empty_metadata(obj: JsonObject) -> JsonObject:
    """Return a copy of a last-applied manifest without any empty ``metadata``, at any depth outside lists.

    Decoding adds empty metadata to pod templates. If it stayed, the next apply would conclude that the user had
    removed it, and would delete server-generated labels such as ``job-name``.
    """
    return {
        name: _without_empty_metadata(value) if isinstance(value, dict) else value
        for name, value in obj.items()
        if name != "metadata" or not isinstance(value, dict) or not all(map(is_empty, value.values()))
    }
