"""The variables that keep the usual tools on their caches, settings and logins when ``HOME`` is another directory.

No row may lead to a kubeconfig, so there is none for minikube or k3d. Nor is there one for uv, which follows the XDG
variables on both systems, for Maven and Gradle, since Java does not read ``HOME``, or for nvm, which exports its own.
Git gets a copy of its settings from `homes`.
"""

import re
from collections.abc import Callable, Mapping
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Final, NamedTuple


class Row(NamedTuple):
    """A variable, and the path that its tool uses without it. A path can begin with ``~`` or an earlier variable."""

    variable: str
    linux: str = ""
    """The path on Linux, if the row is needed there."""
    macos: str = ""
    """The path on macOS, if it is another."""
    is_file: bool = False
    """A variable for a file is set only if that exists, since some tools then fail or skip their other files."""
    setting: tuple[str, ...] = ()
    """A glob for the keys whose values this variable would override, and the settings files that may have them."""
    unless: tuple[str, ...] = ()
    """The variables that this one would override, if the user has set them."""


_SETTING: Final = re.compile(rb"(?m)^[ \t]*+([\w-]++)[ \t]*+[=:][ \t]*+\S")
_PIP_MACOS_FILE: Final = "$XDG_DATA_HOME/pip/pip.conf"
_PIP_FILES: Final = ("$PIP_CONFIG_FILE", "$XDG_CONFIG_HOME/pip/pip.conf", _PIP_MACOS_FILE)
_PIP_CACHE_SETTING: Final = ("*cache[-_]dir", *_PIP_FILES)
_PIP_CACHE_VARIABLES: Final = ("XDG_CACHE_HOME", "PIP_NO_CACHE_DIR")
_ANY_KEY: Final = "*"
_MACOS_DATA: Final = "~/Library/Application Support"
_GCLOUD_LOGIN: Final = "$CLOUDSDK_CONFIG/application_default_credentials.json"

ROWS: Final = (
    Row("XDG_CACHE_HOME", "~/.cache"),
    Row("XDG_CONFIG_HOME", "~/.config"),
    Row("XDG_DATA_HOME", "~/.local/share"),
    Row("XDG_STATE_HOME", "~/.local/state"),
    # Go ignores the XDG variables on macOS. GOMODCACHE and GOBIN follow GOPATH.
    Row("GOENV", "$XDG_CONFIG_HOME/go/env", f"{_MACOS_DATA}/go/env"),
    Row("GOPATH", "~/go", setting=("GOPATH", "$GOENV")),
    Row("GOCACHE", macos="~/Library/Caches/go-build", setting=("GOCACHE", "$GOENV")),
    Row("CARGO_HOME", "~/.cargo"),
    Row("RUSTUP_HOME", "~/.rustup"),
    Row("MAVEN_USER_HOME", "~/.m2"),  # For mvnw, which is a shell script.
    Row("NPM_CONFIG_GLOBALCONFIG", "~/.npmrc", is_file=True),  # npm config set does not write to this one.
    Row("NPM_CONFIG_CACHE", "~/.npm", setting=("cache", "$NPM_CONFIG_USERCONFIG", "$NPM_CONFIG_GLOBALCONFIG")),
    Row("PYTHONUSERBASE", "~/.local"),
    # With this variable, pip skips the user's other files. So the one of the highest priority is kept.
    Row("PIP_CONFIG_FILE", macos=f"{_MACOS_DATA}/pip/pip.conf", is_file=True, unless=("XDG_DATA_HOME",)),
    Row("PIP_CONFIG_FILE", macos="~/.config/pip/pip.conf", is_file=True, setting=(_ANY_KEY, _PIP_MACOS_FILE)),
    Row("PIP_CONFIG_FILE", "~/.pip/pip.conf", is_file=True, setting=(_ANY_KEY, *_PIP_FILES)),
    Row("CONDARC", "~/.condarc", is_file=True),
    # On macOS, the XDG variables above would move these out of ~/Library.
    Row("PIP_CACHE_DIR", macos="~/Library/Caches/pip", setting=_PIP_CACHE_SETTING, unless=_PIP_CACHE_VARIABLES),
    Row("HELM_CACHE_HOME", macos="~/Library/Caches/helm", unless=("XDG_CACHE_HOME",)),
    Row("HELM_CONFIG_HOME", macos="~/Library/Preferences/helm", unless=("XDG_CONFIG_HOME",)),
    Row("HELM_DATA_HOME", macos="~/Library/helm", unless=("XDG_DATA_HOME",)),
    Row("MISE_CACHE_DIR", macos="~/Library/Caches/mise", unless=("XDG_CACHE_HOME",)),
    Row("ASDF_DATA_DIR", "~/.asdf"),
    Row("ASDF_CONFIG_FILE", "~/.asdfrc", is_file=True),
    Row("GOENV_ROOT", "~/.goenv"),
    Row("GOENV_GOPATH_PREFIX", "~/go"),  # goenv's shims replace GOPATH.
    Row("PYENV_ROOT", "~/.pyenv"),
    Row("SDKMAN_DIR", "~/.sdkman"),
    Row("VOLTA_HOME", "~/.volta"),
    Row("KREW_ROOT", "~/.krew"),
    Row("GNUPGHOME", "~/.gnupg"),  # Git's settings may ask for signed commits.
    Row("NETRC", "~/.netrc", is_file=True),
    Row("DOCKER_CONFIG", "~/.docker"),
    Row("AWS_CONFIG_FILE", "~/.aws/config", is_file=True),
    Row("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials", is_file=True),
    Row("AZURE_CONFIG_DIR", "~/.azure"),
    Row("CLOUDSDK_CONFIG", "~/.config/gcloud"),  # gcloud ignores XDG_CONFIG_HOME.
    # Go's library ignores CLOUDSDK_CONFIG. If the user has set that, Go's and Python's may use different logins.
    Row("GOOGLE_APPLICATION_CREDENTIALS", _GCLOUD_LOGIN, is_file=True, unless=("CLOUDSDK_CONFIG",)),
)
"""Of several rows for one variable, the first that applies is used."""


def variables(
    environment: Mapping[str, str], home: Path, read: Callable[[str], bytes | None], *, is_macos: bool
) -> dict[str, str]:
    """Return the variables that ``environment`` lacks. ``read`` returns a file's content, or None if there is none."""
    given = {_canonical(name): value for name, value in environment.items() if value}
    result: dict[str, str] = {}

    def expand(path: str) -> str | None:
        start, slash, rest = path.partition("/")
        base = str(home) if start == "~" else given.get(start[1:]) or result.get(start[1:])
        return base and base + slash + rest

    def has_setting(key: str, *files: str) -> bool:
        found = (name for path in map(expand, files) if path for name in _SETTING.findall(read(path) or b""))
        return any(fnmatchcase(name.decode(), key) for name in found)

    for row in ROWS:
        path = expand((is_macos and row.macos) or row.linux)
        if not path or row.variable in result or given.keys() & {row.variable, *row.unless}:
            continue
        if (row.is_file and read(path) is None) or (row.setting and has_setting(*row.setting)):
            continue
        result[row.variable] = path
    return result


def _canonical(name: str) -> str:
    """Return a variable's name as the rows spell it, since npm ignores the case."""
    return name.upper() if name.upper().startswith("NPM_CONFIG_") else name
