"""The layout of the data directory, and the default directories of crdkit."""

from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Final

STORE: Final = "store"
REVISIONS: Final = "revisions"
ADMIN_TOKEN: Final = "admin.token"  # noqa: S105 (a file name)
CERTIFICATES: Final = "certificates"
WEBHOOK_CERTIFICATES: Final = "webhook-certificates"
WEBHOOK_TEMPORARY: Final = "webhooks"

# Files in the certificates directory.
CA_FILE: Final = "ca.crt"
CERTIFICATE_FILE: Final = "server.crt"
"""The serving certificate and its private key."""
CLIENT_CA_FILE: Final = "client-ca.crt"
ADMIN_CERTIFICATE_FILE: Final = "admin.crt"
"""The administrator's client certificate, followed by its private key."""
ADMIN_NAME: Final = "admin"
"""The common name of that certificate, and the user of the administrator's token."""
FRONT_PROXY_CA_FILE: Final = "front-proxy-ca.crt"
FRONT_PROXY_CERTIFICATE_FILE: Final = "front-proxy-client.crt"
"""The client certificate for extension API servers, and its private key."""
FRONT_PROXY_NAME: Final = "front-proxy-client"
"""The common name of that certificate, as with kubeadm."""
HOSTS_FILE: Final = "hosts.json"
"""The host names and addresses in the serving certificate."""


class NoHomeDirectory(OSError):
    """The user has neither ``HOME`` nor an entry in passwd, as is common in containers."""


def home_directory() -> Path | None:
    """Return the user's home directory, which need not exist, or None if the user has none."""
    try:
        return Path.home()
    except RuntimeError:
        return None


def default_data_directory() -> Path:
    """Return the user's data directory for crdkit: on Linux, ``~/.local/share/crdkit``. Raises `NoHomeDirectory`."""
    import platformdirs  # noqa: PLC0415 (start-up time)

    return _user_directory(platformdirs.user_data_path, "pass --data-dir, or set HOME")


def default_cache_directory() -> Path:
    """Return the user's cache directory for crdkit: on Linux, ``~/.cache/crdkit``. Raises `NoHomeDirectory`."""
    import platformdirs  # noqa: PLC0415 (start-up time)

    return _user_directory(platformdirs.user_cache_path, "set HOME or XDG_CACHE_HOME")


def default_state_directory(remedy: str) -> Path:
    """Return the user's state directory for crdkit: on Linux, ``~/.local/state/crdkit``. Raises `NoHomeDirectory`."""
    import platformdirs  # noqa: PLC0415 (start-up time)

    return _user_directory(platformdirs.user_state_path, remedy)


def _user_directory(find: Callable[..., Path], remedy: str) -> Path:
    with suppress(RuntimeError):  # Older releases of platformdirs leave the tilde instead.
        path = find("crdkit", appauthor=False)
        if path.parts[0] != "~":
            return path
    raise NoHomeDirectory(f"there is no home directory: {remedy}")
