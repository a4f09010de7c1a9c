"""The ResourceQuota admission plugin, which enforces the quotas of a namespace."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Final, override
from weakref import WeakValueDictionary

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.time_slice import time_sliced
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import find_kind
from crdkit.apiserver.auth.user import API_SERVER
from crdkit.apiserver.registry.admission import AdmissionPlugin
from crdkit.apiserver.registry.context import Cluster, WriteContext
from crdkit.apiserver.registry.field_management import APISERVER_MANAGER
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.resources.admission_plugins.common import list_objects, rejection

if TYPE_CHECKING:
    from crdkit.apiserver.resources.core.quota.charging import Consumer

_QUOTA: Final = find_kind("v1", "ResourceQuota")
_IGNORED: Final = ("events", "events.events.k8s.io")


class ResourceQuota(AdmissionPlugin):
    """Rejects writes that would exceed a ResourceQuota, and adds the usage of allowed writes to its ``status.used``."""

    validates_last = True

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        self._locks: WeakValueDictionary[str, asyncio.Lock] = WeakValueDictionary()
        self._limited = cluster.plugin_settings.get("ResourceQuota", ())

    @override
    async def validate(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> None:
        namespace = ctx.request.namespace
        if not ctx.info.namespaced or ctx.request.subresource not in ("", "resize"):
            return
        has_quotas = self.cluster.cache.has_prefix(f"{_QUOTA.prefix}{namespace}/")
        if not (has_quotas or self._limited) or str(ctx.info.group_resource) in _IGNORED:
            return
        if old is not None:  # An update that is repeated after a conflict may need more than its first attempt.
            ctx.request.charged_quotas = frozenset()
        async with self._locks.setdefault(namespace, asyncio.Lock()):
            done = False
            while not done:
                done = await self._charge_remaining(ctx, new, old)

    async def _charge_remaining(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> bool:
        """Check a write against the namespace's ResourceQuotas, and add its usage to their ``status.used``.

        Return False if a quota was modified concurrently, in which case the caller must retry. Quotas that the
        request has already been charged to are skipped. Raises `StatusError` (403) if a quota would be exceeded.
        """
        from crdkit.apiserver.resources.core.quota import charging  # noqa: PLC0415 (few servers have quotas)

        resource = str(ctx.info.group_resource)
        after = charging.Consumer.of(new, resource, self.cluster.cache, ctx.info.kube)
        before = charging.Consumer.of(old, resource, self.cluster.cache, ctx.info.kube) if old else None
        if self._limited:
            await self._check_covered(ctx, after, before)
        updates = {}
        async for entry in time_sliced(self.cluster.cache.list(f"{_QUOTA.prefix}{ctx.request.namespace}/").entries):
            if entry.key in ctx.request.charged_quotas:
                continue
            quota = json.decode(entry.value)
            try:
                used = await ctx.run(charging.charge, quota, resource, after, before, ctx.info.kube)
            except charging.QuotaError as error:
                raise rejection(ctx, new, str(error)) from error
            if used and not ctx.options.dry_run:
                quota["status"]["used"], quota["metadata"]["resourceVersion"] = used, str(entry.revision)
                updates[entry.key] = quota
        async for key, quota in time_sliced(updates.items()):
            try:
                await self.cluster.handle(_status_update(quota))
            except StatusError:
                await self.cluster.cache.catch_up()
                current = self.cluster.cache.get(key)
                if current and str(current.revision) == quota["metadata"]["resourceVersion"]:
                    raise
                return False
            ctx.request.charged_quotas |= {key}
        return True

    async def _check_covered(self, ctx: WriteContext, new: Consumer, old: Consumer | None) -> None:
        from crdkit.apiserver.resources.core.quota import charging, limited  # noqa: PLC0415 (as above)

        quotas, resource = await list_objects(self.cluster, _QUOTA, ctx.request.namespace), str(ctx.info.group_resource)
        try:
            await ctx.run(limited.check_covered, self._limited, quotas, resource, (new, old), ctx.info.kube)
        except charging.QuotaError as error:
            raise rejection(ctx, new.obj, str(error)) from error


def _status_update(quota: JsonObject) -> Request:
    return Request(
        "update",
        _QUOTA.group,
        _QUOTA.version,
        _QUOTA.plural,
        "status",
        namespace=quota["metadata"]["namespace"],
        name=quota["metadata"]["name"],
        content_type="application/json",
        body=json.encode(quota),
        user=API_SERVER,
        user_agent=APISERVER_MANAGER,
    )
