"""A fake ``kubectl`` for machines that lack one, with which fabric8's Java tests can see that the server is ready."""

import ssl
import sys
from collections.abc import Sequence
from contextlib import closing
from http import HTTPStatus
from http.client import HTTPException, HTTPSConnection
from typing import Final
from urllib.parse import urlsplit

from crdkit.testing.envtest import go_flags
from crdkit.testing.envtest.stand_in import StandIn

_REQUIRED_FLAGS: Final = ("server", "certificate-authority", "client-certificate", "client-key")
_TIMEOUT_SECONDS: Final = 5


def main(arguments: Sequence[str]) -> None:
    """Emulate ``kubectl get ns default``, which fabric8's tests use as a readiness check. Other commands fail."""
    flags, command = go_flags.parse(arguments)
    if command != ["get", "ns", "default"] or flags.keys() - {"request-timeout"} != set(_REQUIRED_FLAGS):
        StandIn("kubectl").report("the tests run kubectl, which was not found on PATH")
        sys.exit(127)
    try:
        status = _get_default_namespace(*(flags[name][-1] for name in _REQUIRED_FLAGS))
    except (OSError, HTTPException) as error:
        sys.exit(f"cannot connect to the server: {error}")
    if status != HTTPStatus.OK:
        sys.exit(f"the server responded with status {status}")


def _get_default_namespace(url: str, ca_file: str, cert_file: str, key_file: str) -> int:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(ca_file)
    context.load_cert_chain(cert_file, key_file)
    with closing(HTTPSConnection(urlsplit(url).netloc, timeout=_TIMEOUT_SECONDS, context=context)) as connection:
        connection.request("GET", "/api/v1/namespaces/default")
        return connection.getresponse().status


if __name__ == "__main__":
    main(sys.argv[1:])
