"""A TLS context that follows its certificate files, which cert-manager renews while the webhook runs."""

import ssl
from collections.abc import Callable
from pathlib import Path

from crdkit.apiserver.http.tls import KeyPair, ProvidedCertificate


class RenewedCertificate:
    """Gives each new connection of ``context`` the latest valid pair in the files.

    The constructor raises `OSError` if the files are invalid. Later problems go to ``log``, once each.
    """

    def __init__(self, cert_file: Path, key_file: Path, log: Callable[[str], object]) -> None:
        self._cert_file, self._key_file, self._log = cert_file, key_file, log
        self._problem = ""
        self._pair = self._read()
        self.context = self._current = ProvidedCertificate(cert_file, key_file).load()
        self.context.sni_callback = self._select  # OpenSSL calls this even if the client names no server.

    def _read(self) -> KeyPair:
        return KeyPair(self._cert_file.read_bytes(), self._key_file.read_bytes())

    def _select(self, connection: ssl.SSLSocket | ssl.SSLObject, _name: str | None, _context: object) -> None:
        try:
            self._reload()
        except OSError as error:
            problem = f"keeping the previous certificate: {error.filename}: {error.strerror}"
            if problem != self._problem:
                self._log(problem)
            self._problem = problem
        else:
            self._problem = ""
        connection.context = self._current

    def _reload(self) -> None:
        # The content is compared, since the kubelet swaps a link above the files, which may have any modification time.
        pair = self._read()
        if pair != self._pair:
            # A failed load leaves a context unusable, so each pair gets a new one.
            self._current = ProvidedCertificate(self._cert_file, self._key_file).load()
            self._pair = pair
            self._log(f"loaded the new certificate in {self._cert_file}")
