"""The storage version migrator (KEP-4192): rewrites a resource's objects in its current storage version.

Migrations of one resource run one at a time, oldest first. Different resources are migrated concurrently.
"""

import asyncio
import contextlib
from collections.abc import Callable
from typing import Final, override

from crdkit.apiextensions.crd import migration as crd_migration
from crdkit.apiextensions.crd.conditions import Condition, with_conditions
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import time
from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import PlainTextError, StatusError
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import CUSTOM_RESOURCE_DEFINITION, MIGRATION
from crdkit.apiserver.auth.user import MASTERS, User
from crdkit.apiserver.controllers.client import ignore_concurrent_changes
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.registry.resource import Resource
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.resources.storagemigration.storage_version_migration import FAILED, RUNNING, SUCCEEDED
from crdkit.apiserver.storage.types import Entry, Event, EventKind

DISCOVERY_TIMEOUT: Final = 61.0
"""Seconds that a migration waits for its resource to be served."""
MIN_DURATION: Final = 1.5
"""Minimum seconds for a migration, so that clients can observe the Running condition as on a real cluster."""
_POLL_INTERVAL: Final = 0.25
_USER: Final = User("system:kube-controller-manager", (MASTERS,))
_REQUIRED_VERBS: Final = ("update", "patch", "list")
_IN_PROGRESS: Final = "StorageVersionMigrationInProgress"
_COMPLETED: Final = "Migration completed"


class _MigrationFailed(Exception):
    """A migration cannot complete. The message goes into its Failed condition."""


class _MigrationDeleted(Exception):
    """A migration was deleted while it was running."""


def is_pending(migration: JsonObject) -> bool:
    """Return whether a migration has neither finished nor been deleted."""
    is_finished = is_true(migration, SUCCEEDED) or is_true(migration, FAILED)
    return not is_finished and migration["metadata"].get("deletionTimestamp") is None


def mark_running(migration: JsonObject, now: str, kube: KubeVersion) -> JsonObject:
    """Return a copy of a migration with its Running condition set."""
    if not kube.has(Feature.MIGRATION_RUNS_AT_ONCE):
        return _with_condition(migration, Condition(RUNNING, "True", _IN_PROGRESS, ""), now)
    return _with_condition(migration, Condition(RUNNING, "True", "MigrationRunning", "The migration is running"), now)


def mark_finished(migration: JsonObject, now: str, failure: str | None, kube: KubeVersion) -> JsonObject:
    """Return a copy of a StorageVersionMigration with its final conditions set.

    ``failure`` is the error message, or None if the migration succeeded.
    """
    if not kube.has(Feature.MIGRATION_OPTIONAL_VERSION) and not migration["status"].get("resourceVersion"):
        return migration  # The status would be rejected, so the migration stays pending, as on a cluster.
    if kube.has(Feature.MIGRATION_RUNS_AT_ONCE):
        migration = _with_condition(migration, Condition(RUNNING, "False", "MigrationCompleted", _COMPLETED), now)
    elif is_true(migration, RUNNING):
        migration = _with_condition(migration, Condition(RUNNING, "False", _IN_PROGRESS, ""), now)
    if failure is not None:
        return _with_condition(migration, Condition(FAILED, "True", "StorageVersionMigrationFailed", failure), now)
    message = _COMPLETED if kube.has(Feature.MIGRATION_SUCCESS_MESSAGE) else ""
    return _with_condition(migration, Condition(SUCCEEDED, "True", "StorageVersionMigrationSucceeded", message), now)


def _with_condition(migration: JsonObject, condition: Condition, now: str) -> JsonObject:
    """Return a copy of a migration with a condition, whose message is present even if it is empty."""
    changed = with_conditions(migration, condition, now=now)
    for entry in changed["status"]["conditions"]:
        entry.setdefault("message", "")
    return changed


class StorageMigrationController(Controller):
    """Carries out StorageVersionMigrations by rewriting every object of a resource in its current storage version.

    The work queue holds the resources to migrate, such as ``widgets.example.com``.
    """

    prefix = MIGRATION.prefix
    workers = 100  # most of a migration's time is spent waiting

    def __init__(self, registry: Registry) -> None:
        super().__init__(registry)
        self._kind = next(kind for kind in registry.kinds() if kind.kind == MIGRATION.kind)

    @override
    def on_event(self, event: Event) -> None:
        if event.kind is EventKind.PUT and is_pending(migration := json.decode(event.value)):
            self.queue.add(_target(migration))

    @override
    async def reconcile(self, key: str) -> None:
        migrations = [json.decode(entry.value) async for entry in time_sliced(self.cache.list(self.prefix).entries)]
        if pending := [migration for migration in migrations if _target(migration) == key and is_pending(migration)]:
            oldest = min(pending, key=lambda migration: migration["metadata"]["creationTimestamp"])
            with contextlib.suppress(_MigrationDeleted):
                await self._run(oldest["metadata"]["name"], key)
            self.queue.add(key)

    async def _run(self, name: str, target: str) -> None:
        earliest_end = asyncio.get_running_loop().time() + MIN_DURATION
        kube = self.registry.kube
        if kube.has(Feature.MIGRATION_RUNS_AT_ONCE):
            await self._mark_running(name)
        generation = await self._mark_crd(name, target)
        failure = None
        try:
            await self._migrate(name, target)
        except _MigrationFailed as error:
            failure = str(error)
        await asyncio.sleep(earliest_end - asyncio.get_running_loop().time())
        await self._update_crd(
            target,
            lambda crd: crd_migration.finish(
                crd, time.now(), kube, succeeded=not failure, started_at_generation=generation
            ),
        )
        await self._update_status(name, lambda migration: mark_finished(migration, time.now(), failure, kube))

    async def _mark_running(self, name: str) -> None:
        await self._update_status(name, lambda migration: mark_running(migration, time.now(), self.registry.kube))

    async def _mark_crd(self, name: str, target: str) -> int | None:
        """Set the StorageMigrating condition on the CRD ``target``, on behalf of the migration ``name``.

        Returns the generation that the CRD had when the migration began, or None if there is no such CRD.
        """
        crd = self.registry.crds.get(target)
        if crd is None:
            return None
        await self._update_crd(target, lambda old: crd_migration.begin(old, name, time.now()))
        return crd_migration.start_generation(crd.raw) or crd.raw["metadata"].get("generation")

    async def _migrate(self, name: str, target: str) -> None:
        resource = await self._discover(name, target)
        await self._mark_crd(name, target)  # the CRD may have been created in the meantime
        await self._update_status(name, lambda migration: _with_resource_version(migration, self.cache.revision))
        if not self.registry.kube.has(Feature.MIGRATION_RUNS_AT_ONCE):
            await self._mark_running(name)
        self.cache.require_readable(resource.info.prefix)
        async for entry in time_sliced(self.cache.list(resource.info.prefix).entries):
            if not entry.value.startswith(resource.stored_head):
                await self._rewrite(resource, entry)

    async def _discover(self, name: str, target: str) -> Resource:
        """Wait until the resource to migrate is served, and return it.

        ``target`` names the resource, as in ``widgets.example.com``, and ``name`` names the StorageVersionMigration.
        Raises `_MigrationFailed` if the resource does not appear in time or cannot be listed and updated.
        """
        plural, _, group = target.partition(".")
        if (group, plural) == ("", "componentstatuses"):
            raise _unsupported(group, "v1", plural)
        deadline = asyncio.get_running_loop().time() + DISCOVERY_TIMEOUT
        while (resource := self._find(group, plural)) is None:
            if asyncio.get_running_loop().time() >= deadline:
                raise _MigrationFailed("resource does not exist in discovery")
            if self.cache.get(self.prefix + name) is None:
                raise _MigrationDeleted
            await asyncio.sleep(_POLL_INTERVAL)
        if not set(_REQUIRED_VERBS) <= set(resource.info.verbs):
            raise _unsupported(group, resource.info.version, plural)
        return resource

    def _find(self, group: str, plural: str) -> Resource | None:
        for kind in self.registry.kinds():
            if (kind.group, kind.plural) == (group, plural):
                return self.registry.resource_of(kind)
        crd = self.registry.crds.get(f"{plural}.{group}")
        if crd is not None and crd.served_versions:
            with contextlib.suppress(StatusError):  # not servable yet, for example because of an invalid CA bundle
                return self.registry.find(group, crd.served_versions[0].name, plural)
        return None

    async def _rewrite(self, resource: Resource, entry: Entry) -> None:
        """Migrate one object by sending an empty patch, which makes the server save it in the storage version."""
        failed = "migration encountered unhandled error"
        try:
            with ignore_concurrent_changes():  # An object that has since been updated or deleted needs no migration.
                await self.client.patch_metadata(resource, entry, {}, _USER)
        except StatusError as error:
            raise _MigrationFailed(f"{failed}: {error}") from error
        except PlainTextError as error:
            raise _MigrationFailed(f"{failed}: the server could not find the requested resource") from error

    async def _update_crd(self, name: str, change: Callable[[JsonObject], JsonObject]) -> None:
        if self.registry.kube.has(Feature.MIGRATION_UPDATES_CRD):
            await self.client.update(CUSTOM_RESOURCE_DEFINITION, name, change, _USER)

    async def _update_status(self, name: str, change: Callable[[JsonObject], JsonObject]) -> None:
        if not await self.client.update(self._kind, name, change, _USER):
            raise _MigrationDeleted


def _target(migration: JsonObject) -> str:
    resource = migration["spec"]["resource"]
    return f"{resource['resource']}.{resource['group']}"


def _with_resource_version(migration: JsonObject, revision: int) -> JsonObject:
    status = migration["status"]
    return {**migration, "status": {**status, "resourceVersion": status.get("resourceVersion") or str(revision)}}


def _unsupported(group: str, version: str, plural: str) -> _MigrationFailed:
    resource, verbs = f"{group}/{version}, Resource={plural}", " ".join(_REQUIRED_VERBS)
    return _MigrationFailed(f'resource "{resource}" does not support discovery operations: [{verbs}]')
