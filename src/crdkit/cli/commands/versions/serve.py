"""``crdkit versions serve``: serve a Python function as a conversion webhook."""

from pathlib import Path

import click

from crdkit.apiserver.conversion.responder import Responder
from crdkit.apiserver.http import sockets
from crdkit.checkers.versions.serve import server
from crdkit.checkers.versions.serve.certificate import RenewedCertificate
from crdkit.cli import conversion, options, reporting
from crdkit.options.declarations import OPTIONS


@click.command(
    cls=options.Command,
    common="--using --tls-cert-file --tls-private-key-file --host --port",
    epilog=options.examples(
        "versions serve --using hooks:convert --tls-cert-file tls.crt --tls-private-key-file tls.key"
    ),
)
@options.declared("using", required=True)
@options.declared("tls_cert_file", required=True, help=OPTIONS["tls_cert_file"].help)
@options.declared("tls_private_key_file", required=True)
@options.declared("host", help=f"{OPTIONS['host'].help} In a pod, use 0.0.0.0, or :: for IPv6.")
@options.declared("port", default=9443, show_default=True, help=OPTIONS["port"].help)
def serve(*, using: str, tls_cert_file: Path, tls_private_key_file: Path, host: str, port: int) -> None:
    """Serve a Python function as the conversion webhook of CRDs in any cluster.

    It accepts ConversionReviews at every path, and probes at /healthz. A renewed certificate is used without a
    restart. No object is logged.

    On SIGTERM or Ctrl-C, it finishes the requests that have begun and exits with 0. It exits with 2 if it cannot start.
    """
    responder = Responder(conversion.import_function(using), _log)
    try:
        certificate = RenewedCertificate(tls_cert_file, tls_private_key_file, _log)
        sock = sockets.bind(host, port)
    except OSError as error:
        reporting.fail(f"cannot serve: {error.filename or f'{host}:{port}'}: {error.strerror}")
    with sock:
        server.run(responder, sock, certificate.context)


def _log(message: str) -> None:
    reporting.warn(f"crdkit: {message}")
