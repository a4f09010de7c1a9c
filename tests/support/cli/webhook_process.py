"""Runs ``crdkit versions serve`` as a subprocess."""

import re
import ssl
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from http.client import HTTPSConnection
from pathlib import Path
from typing import Any, NamedTuple

from scripts.support import ROOT
from scripts.support.certificate_authority import CertificateAuthority
from scripts.support.waiting import TIMEOUT, wait_until

HOSTPORT = "tests.support.apiserver.conversion_doubles:hostport"


class WebhookProcess(NamedTuple):
    """A running webhook. ``log`` receives all of its output."""

    process: subprocess.Popen[bytes]
    port: int
    authority: CertificateAuthority
    log: Path

    def connect(self) -> HTTPSConnection:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(cadata=self.authority.bundle.decode())
        return HTTPSConnection("127.0.0.1", self.port, context=context, timeout=TIMEOUT)

    def conversion(self, review_version: str) -> dict[str, Any]:
        """Return the ``spec.conversion`` of a CRD that uses this webhook."""
        client = {"url": f"https://127.0.0.1:{self.port}/convert", "caBundle": self.authority.ca_bundle}
        return {
            "strategy": "Webhook",
            "webhook": {"clientConfig": client, "conversionReviewVersions": [review_version]},
        }


@contextmanager
def webhook_process(directory: Path, function: str = HOSTPORT) -> Iterator[WebhookProcess]:
    """Serve a function of the tests on a free port, with the certificate and the key in ``server.pem``."""
    authority, pair, log = CertificateAuthority(), directory / "server.pem", directory / "webhook.log"
    authority.issue(directory)
    command = [sys.executable, "-m", "crdkit", "versions", "serve", "--port=0", f"--using={function}"]
    command += [f"--tls-cert-file={pair}", f"--tls-private-key-file={pair}"]
    with log.open("wb") as output, subprocess.Popen(command, stdout=output, stderr=output, cwd=ROOT) as process:
        try:
            wait_until(lambda: "\n" in log.read_text() or process.poll() is not None)
            address = re.search(r"https://127\.0\.0\.1:(\d+)", log.read_text())
            assert address, log.read_text()
            yield WebhookProcess(process, int(address[1]), authority, log)
        finally:
            process.kill()
