"""The environment variables that each kind of program gets."""

import os
from collections.abc import Iterable
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Final

from crdkit.system import SYSTEM

EXTRA: Final = "CRDKIT_DOWNLOAD_VARIABLES"
"""The variable in which the user can list more variables for downloads, separated by commas."""
CLOSED_PROXY: Final = "127.0.0.1:0"
_SYSTEM: Final = ("SYSTEMROOT", "SYSTEMDRIVE", "COMSPEC", "PATHEXT")
"""The variables that programs need to start on Windows."""
_GO_RUNTIME: Final = {"GOGC": "400", "GOMEMLIMIT": "1GiB"}
"""Less garbage collection while the heap is small. That saves a fifth of the time in which Helm or kubectl starts."""
_TEMPORARY: Final = ("TMPDIR", "TMP", "TEMP")
_HOME: Final = ("HOME", "USERPROFILE", "APPDATA", "LOCALAPPDATA")
_USER: Final = (
    *("USER", "LOGNAME", "USERNAME", "HOMEDRIVE", "HOMEPATH", "PROGRAMDATA", "XDG_*"),
    *("GIT_CONFIG_*", "GIT_EXEC_PATH", "SUDO_UID", "DEVELOPER_DIR"),
)
_CREDENTIALS: Final = (
    *("*_PROXY", "SSL_CERT_*", "CURL_CA_BUNDLE", "SSH_*", "DOCKER_*", "REGISTRY_AUTH_FILE"),
    *("HELM_*_HOME", "HELM_REGISTRY_CONFIG", "HELM_REPOSITORY_*"),
    *("GIT_ASKPASS", "GIT_SSH*", "GIT_SSL_*", "GIT_PROXY_*", "GIT_TERMINAL_PROMPT", "GIT_USERNAME", "GIT_PASSWORD"),
    # The credential helpers of code hosts, clouds and desktops read these.
    *("GH_*", "GITHUB_TOKEN", "GITLAB_TOKEN", "CI_JOB_TOKEN", "GCM_*", "VSCODE_GIT_*"),
    *("AWS_*", "AZURE_*", "CLOUDSDK_*", "GOOGLE_*"),
    *("DBUS_SESSION_BUS_ADDRESS", "DISPLAY", "GNUPGHOME", "GPG_TTY", "KRB5*", "PASSWORD_STORE_DIR"),
)


def for_renderer(temporary: Path) -> dict[str, str]:
    """Return the variables of a program that runs templates. An empty directory serves as its home.

    The closed proxy makes most downloads fail even where the kernel does not.
    """
    variables = _selected(_SYSTEM) | dict.fromkeys((*_HOME, *_TEMPORARY), str(temporary))
    variables["PATH"] = SYSTEM.default_search_path()
    variables |= dict.fromkeys(("HTTP_PROXY", "HTTPS_PROXY"), f"http://{CLOSED_PROXY}")
    return variables | {"GIT_ALLOW_PROTOCOL": "none"} | _GO_RUNTIME


def for_git() -> dict[str, str]:
    """Return the variables with which git finds the user's configuration."""
    return _selected((*_SYSTEM, *_TEMPORARY, *_HOME, *_USER)) | {"PATH": os.pathsep.join(search_path())}


def for_download(more: Iterable[str] = ()) -> dict[str, str]:
    """Return the variables of a program that only downloads. They include credentials, and ``more`` by name."""
    extra = os.environ.get(EXTRA, "").replace(",", " ").split()
    return _selected((*_CREDENTIALS, *extra, *more)) | for_git()


def search_path() -> list[str]:
    """Return the directories of ``PATH`` without the relative ones, in which a checkout could have put a program."""
    return [directory for directory in os.get_exec_path() if Path(directory).is_absolute()]


def _selected(patterns: Iterable[str]) -> dict[str, str]:
    wanted = [pattern.upper() for pattern in patterns]
    return {
        name: value
        for name, value in os.environ.items()
        if any(fnmatchcase(name.upper(), pattern) for pattern in wanted)
    }
