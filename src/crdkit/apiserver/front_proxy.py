"""Provides the client certificate with which a server calls extension API servers, and publishes how to verify it."""

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path

from crdkit.apiserver.aggregation.client import ClientCertificate
from crdkit.apiserver.auth.front_proxy import RequestHeaderConfig
from crdkit.apiserver.directories import (
    CERTIFICATES,
    CLIENT_CA_FILE,
    FRONT_PROXY_CA_FILE,
    FRONT_PROXY_CERTIFICATE_FILE,
    FRONT_PROXY_NAME,
)
from crdkit.apiserver.http.tls import GeneratedCertificate, ProvidedCertificate
from crdkit.apiserver.settings import LOOPBACK, Settings
from crdkit.options.declarations import Options
from crdkit.options.syntax import optional_path


class FrontProxy:
    """The front proxy's certificate: that of the options or, if they say nothing about it, a generated one.

    ``publish`` receives the client CA and the front proxy's settings, and adds them to the ConfigMap
    extension-apiserver-authentication. The methods raise `OSError` if a file cannot be read or written.
    """

    def __init__(
        self, settings: Settings, publish: Callable[[Path | None, RequestHeaderConfig], Awaitable[None]]
    ) -> None:
        self._settings = settings
        self._publish = publish
        self._directory = settings.directory / CERTIFICATES
        self._provided = _provided_certificate(settings.options)
        is_configured = bool(self._provided or settings.request_header.client_ca_file)
        # The extension API servers of a real cluster must not begin to trust a certificate of ours.
        self._is_generated = not is_configured and not settings.shares_real_cluster
        self._exists = False
        """Whether the generated certificate exists. It is generated together with the serving certificate."""
        if isinstance(settings.certificate, GeneratedCertificate):
            self._directory = settings.certificate.ca_file.parent
            self._exists = True

    async def publish(self) -> None:
        """Publish the CAs that exist so far. The serving certificate must have been loaded."""
        settings = self._settings
        if not (self._is_generated and self._exists):
            await self._publish(settings.client_ca_file, settings.request_header)
            return
        client_ca_file = settings.client_ca_file or self._directory / CLIENT_CA_FILE
        config = RequestHeaderConfig.standard(self._directory / FRONT_PROXY_CA_FILE, FRONT_PROXY_NAME)
        await self._publish(client_ca_file, config)

    async def certificate(self) -> ClientCertificate | None:
        """Return the client certificate, after generating and publishing it if start-up has had no time for that."""
        if not self._is_generated:
            return self._provided
        if not self._exists:
            await asyncio.to_thread(GeneratedCertificate(self._directory, LOOPBACK).load)
            self._exists = True
            await self.publish()
        path = self._directory / FRONT_PROXY_CERTIFICATE_FILE
        return ClientCertificate(path, path)


def _provided_certificate(options: Options) -> ClientCertificate | None:
    """Return the files of ``--proxy-client-cert-file`` and its key. Raises `OSError` if they are invalid."""
    certificate = optional_path(options["proxy_client_cert_file"])
    key = optional_path(options["proxy_client_key_file"])
    if not (certificate and key):
        return None
    ProvidedCertificate(certificate, key).load()
    return ClientCertificate(certificate, key)
