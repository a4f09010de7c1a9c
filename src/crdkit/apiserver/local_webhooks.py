"""Leads the calls for a webhook's Service to a port on this machine, with a certificate that crdkit has issued.

``--local-webhooks`` does that for all Services, and the test server's ``webhooks.service`` for one.
"""

import re
import shutil
import ssl
from dataclasses import replace
from http import HTTPStatus
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apiserver.directories import CA_FILE, CERTIFICATE_FILE, WEBHOOK_CERTIFICATES, WEBHOOK_TEMPORARY
from crdkit.apiserver.http.tls import GeneratedCertificate
from crdkit.apiserver.webhooks.caller import Caller, CallFailed, CallSkipped, ErrorResponse, WebhookResponse
from crdkit.apiserver.webhooks.client_config import ClientConfig
from crdkit.apiserver.webhooks.responses import check_status
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.system import SYSTEM, own_files

CERT_NAME: Final = "tls.crt"
KEY_NAME: Final = "tls.key"
_HOST: Final = "127.0.0.1"
_SERVING_CERTS: Final = "k8s-webhook-server/serving-certs"
"""Where controller-runtime looks for those two files, below Go's ``os.TempDir()``."""
_HEADER: Final = b"Issued by crdkit for --local-webhooks\n"
"""Distinguishes crdkit's files from a user's. PEM allows text before a block."""
_SIGNATURE: Final = re.compile(rb"\A" + _HEADER)


def local_route(port: int, certificates: Path, directory: Path, *, is_private: bool = False) -> ClientConfig:
    """Write the serving certificate in ``certificates`` to ``directory``, and return how to call a server that uses it.

    Unless the directory ``is_private``, the files get a header, and only files that have it are replaced.
    Raises `OSError`.
    """
    certificate, end, key = (certificates / CERTIFICATE_FILE).read_bytes().partition(b"-----END CERTIFICATE-----\n")
    header, signature = (b"", own_files.ANY) if is_private else (_HEADER, _SIGNATURE)
    own_files.check(directory / KEY_NAME, signature)  # A user's key must not get another certificate.
    own_files.write(directory / CERT_NAME, header + certificate + end, signature)
    own_files.write(directory / KEY_NAME, header + key, signature)
    return ClientConfig(f"{_HOST}:{port}", ca_bundle=(certificates / CA_FILE).read_bytes())


class LocalWebhooks:
    """The webhook server of ``--local-webhooks``. The constructor puts its certificate into a data directory.

    That is not the API server's own certificate, which may be the user's or be absent. Raises `OSError`.
    """

    def __init__(self, port: int, directory: Path) -> None:
        self.port = port
        self.temporary = directory / WEBHOOK_TEMPORARY
        """The manager's temporary directory. The system's own is shared with other users and other servers."""
        self.is_expected = True
        """Whether the webhook server may be running. Otherwise, admission does without it."""
        serving_certs = own_files.below(directory, f"{WEBHOOK_TEMPORARY}/{_SERVING_CERTS}/{KEY_NAME}").parent
        self.temporary.mkdir(mode=0o700, exist_ok=True)
        GeneratedCertificate(directory / WEBHOOK_CERTIFICATES, _HOST).load()
        route = local_route(port, directory / WEBHOOK_CERTIFICATES, serving_certs)
        self.route = replace(route, follows_redirects=False)

    def copy_temporary(self, directory: Path) -> Path:
        """Create a private ``directory`` that a manager can use in place of `temporary`, and return it."""
        directory.mkdir(mode=0o700)
        shutil.copytree(self.temporary / _SERVING_CERTS, directory / _SERVING_CERTS)
        return directory

    def advice(self, error: CallFailed, path: str) -> str:
        """Return the likely cause of a failed call and its remedy, or an empty string if the error says enough."""
        from crdkit.apiserver.http_pool import DialError  # noqa: PLC0415 (start-up time)

        if isinstance(error, ErrorResponse) and error.code == HTTPStatus.NOT_FOUND:
            return (
                f"the manager on port {self.port} does not serve the path {path or '/'}: "
                "register that webhook with the manager, or generate the manifests again"
            )
        export = SYSTEM.export_command(SYSTEM.temporary_variable, self.temporary)
        match error.__cause__:
            case DialError(error=ConnectionRefusedError()):
                return f"no webhook server is running on port {self.port}: start your manager after {export}"
            case DialError(error=ssl.SSLCertVerificationError()):
                return f"the program on port {self.port} has another certificate: start your manager after {export}"
            case TimeoutError():
                return f"the webhook server on port {self.port} did not respond in time: a debugger may have paused it"
        return ""


class LocalCaller(NamedTuple):
    """Calls ``local`` in place of each Service, unless ``services`` has an address for that."""

    caller: Caller
    services: ServiceResolver
    local: LocalWebhooks

    async def post(self, config: ClientConfig, body: bytes, *, timeout_seconds: float) -> WebhookResponse:
        """Post a JSON body to a webhook. Raises `CallFailed`."""
        if not config.service or self.services.find(config.service):
            return await self.caller.post(config, body, timeout_seconds=timeout_seconds)
        if not self.local.is_expected:
            raise CallSkipped(f'service "{config.service.name}" has no server until the command has started')
        try:
            route = replace(self.local.route, path=config.path)
            response = await self.caller.post(route, body, timeout_seconds=timeout_seconds)
            await check_status(response)
        except CallFailed as error:
            if advice := self.local.advice(error, config.path):
                raise CallFailed(f"{error} (crdkit: {advice})") from error
            raise
        return response
