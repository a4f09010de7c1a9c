"""Calls the conversion webhooks of CRDs that may be untrusted.

The author of a CRD chooses the address of its webhook, so checking a CRD must not connect anywhere by default. A
webhook that hangs must not cost a full timeout for each of thousands of objects either.
"""

from crdkit.apiserver.webhooks.caller import CallFailed, ConnectFailed, WebhookResponse
from crdkit.apiserver.webhooks.client import HttpCaller
from crdkit.apiserver.webhooks.client_config import ClientConfig
from crdkit.apiserver.webhooks.services import ServiceResolver


class GuardedCaller:
    """A `Caller` that connects only where the user has allowed it, and gives up on a webhook that does not respond.

    ``services`` has the addresses that the user has given for Services. A webhook with a URL needs ``allow_remote``. A
    webhook is not called again if its first call times out, or if two calls in a row do.
    """

    def __init__(self, services: ServiceResolver, *, allow_remote: bool) -> None:
        self._caller = HttpCaller(services)
        self._allow_remote = allow_remote
        self._responsive: set[ClientConfig] = set()
        """The webhooks that responded to their latest call."""
        self._abandoned: dict[ClientConfig, str] = {}
        """The last error of each webhook that is no longer called."""

    async def post(self, config: ClientConfig, body: bytes, *, timeout_seconds: float) -> WebhookResponse:
        """Post JSON to a webhook. Raises `CallFailed`, or `ConnectFailed` if other calls would fail too."""
        if config.service is None and not self._allow_remote:
            raise ConnectFailed(f"https://{config.host}{config.path} needs the network: use --allow-remote or --using")
        if config in self._abandoned:
            raise ConnectFailed(self._abandoned[config])
        try:
            response = await self._caller.post(config, body, timeout_seconds=timeout_seconds)
        except CallFailed as error:
            if not isinstance(error.__cause__, TimeoutError):
                raise
            if config in self._responsive:  # The webhook may hang only for this object.
                self._responsive.remove(config)
                raise
            self._abandoned[config] = str(error)
            raise ConnectFailed(str(error)) from error
        self._responsive.add(config)
        return response

    async def close(self) -> None:
        """Close all connections."""
        await self._caller.close()
