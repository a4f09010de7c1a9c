"""The health endpoints ``/healthz``, ``/livez`` and ``/readyz``, with kube-apiserver's check names."""

import asyncio
import logging
from typing import Final

from crdkit.apiserver.endpoints.messages import HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.responses import text_response
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.errors import StorageClosed, StorageError

logger = logging.getLogger(__name__)

BASIC_CHECKS: Final = ("ping", "log", "etcd")
HOOKS: Final = (
    "poststarthook/start-apiextensions-informers",
    "poststarthook/start-apiextensions-controllers",
    "poststarthook/crd-informer-synced",
    "poststarthook/bootstrap-controller",
    "poststarthook/apiservice-registration-controller",
    "poststarthook/apiservice-discovery-controller",
    "poststarthook/apiservice-openapi-controller",
    "poststarthook/apiservice-openapiv3-controller",
)
CHECKS: Final = {
    "healthz": BASIC_CHECKS + HOOKS,
    "livez": BASIC_CHECKS + HOOKS,
    "readyz": (*BASIC_CHECKS, "etcd-readiness", "informer-sync", *HOOKS, "shutdown"),
}
PATHS: Final = tuple(f"/{endpoint}" for endpoint in CHECKS)
STORAGE_TIMEOUT: Final = 2.0
"""In seconds; the default of kube-apiserver's ``--etcd-healthcheck-timeout``."""


class HealthHandler:
    """Reports liveness and readiness. The "etcd" checks probe whichever storage driver is in use."""

    def __init__(self, cache: Cache) -> None:
        self.stopping = False
        self._cache = cache

    async def handle(self, request: HttpRequest) -> HttpResponse | None:
        """Serve ``/healthz``, ``/livez``, ``/readyz`` or one check such as ``/livez/etcd``. Otherwise return None."""
        endpoint, slash, name = request.path[1:].partition("/")
        checks = CHECKS.get(endpoint, ())
        if not checks or (slash and name not in checks):
            return None
        if name:
            failures = await self._run([name])
            return text_response(f"internal server error: {failures[name]}\n", 500) if failures else text_response("ok")
        excluded = set(request.query.all("exclude"))
        failures = await self._run([check for check in checks if check not in excluded])
        report = "".join(_line(check, excluded=check in excluded, failed=check in failures) for check in checks)
        if unknown := excluded.difference(checks):
            names = ",".join(f'"{check}"' for check in sorted(unknown))
            report += f"warn: some health checks cannot be excluded: no matches for {names}\n"
        if failures:
            logger.warning("%s check failed: %s", endpoint, "; ".join(map(": ".join, failures.items())))
            return text_response(f"{report}{endpoint} check failed\n", 500)
        return text_response(f"{report}{endpoint} check passed\n" if "verbose" in request.query else "ok")

    async def _run(self, checks: list[str]) -> dict[str, str]:
        """Run the named health checks, and return an error message for each one that fails, by check name."""
        failures: dict[str, str] = {}
        storage_checks = [check for check in checks if check.startswith("etcd")]
        if storage_checks and (message := await self._storage_error()):
            failures = dict.fromkeys(storage_checks, message)
        if "shutdown" in checks and self.stopping:
            failures["shutdown"] = "process is shutting down"
        return failures

    async def _storage_error(self) -> str | None:
        if not self._cache.live:
            return str(StorageClosed())
        try:
            async with asyncio.timeout(STORAGE_TIMEOUT):
                await self._cache.catch_up()
        except TimeoutError:
            return "context deadline exceeded"
        except StorageError as error:
            return str(error)
        return None


def _line(check: str, *, excluded: bool, failed: bool) -> str:
    if failed:
        return f"[-]{check} failed: reason withheld\n"
    return f"[+]{check} {'excluded: ' if excluded else ''}ok\n"
