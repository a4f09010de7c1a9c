"""The interface through which webhooks are called."""

from typing import Final, Protocol

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.webhooks.client_config import ClientConfig

JSON: Final = "application/json"


class CallFailed(Exception):
    """A webhook call produced no usable response. The message matches kube-apiserver's."""


class ConnectFailed(CallFailed):
    """No connection to a webhook could be made, so the failure does not depend on the request."""


class ErrorResponse(CallFailed):
    """A webhook has responded with the unsuccessful HTTP status ``code``."""

    def __init__(self, message: str, code: int) -> None:
        super().__init__(message)
        self.code = code


class ServiceNotFound(CallFailed):
    """A webhook's Service does not exist."""


class UnresolvedService(ConnectFailed):
    """A webhook's Service exists, but has no address because there is no cluster network."""


class CallSkipped(CallFailed):
    """A webhook's Service has no address, and the user has chosen to do without such admission webhooks."""


@record
class WebhookResponse:
    """An HTTP response with any status code. Headers that were not sent are empty strings."""

    body: bytes
    status: int = 200
    content_type: str = JSON
    location: str = ""
    retry_after: str = ""


class Caller(Protocol):
    """Sends requests to webhooks."""

    async def post(self, config: ClientConfig, body: bytes, *, timeout_seconds: float) -> WebhookResponse:
        """Post a JSON body to a webhook. Raises `CallFailed` if no complete response arrives in time."""
        ...
