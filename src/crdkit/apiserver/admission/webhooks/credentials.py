"""Chooses the credentials for an admission webhook among the users of a kubeconfig."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import field

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.webhooks.client_config import DEFAULT_PORT, Credentials


@record
class CredentialsByHost:
    """The credentials of ``users`` with names such as ``hook.default.svc:8443``, ``*.example.com`` or ``*``."""

    users: Mapping[str, Credentials] = field(default_factory=dict)
    current_user: str = ""
    """The user for a host that no name matches."""

    def find(self, host: str) -> Credentials:
        """Return the credentials of the most specific name that matches a host, which may include a port."""
        host_port = host if re.search(r":[0-9]+$", host) else f"{host}:{DEFAULT_PORT}"
        without_default_port = host_port.removesuffix(f":{DEFAULT_PORT}").strip("[]")
        names = (*_patterns(host_port), *_patterns(without_default_port), "*", self.current_user)
        return next((self.users[name] for name in names if name in self.users), Credentials())


def _patterns(name: str) -> Iterator[str]:
    yield name
    while name := name.partition(".")[2]:
        yield f"*.{name}"
