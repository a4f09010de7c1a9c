"""Reads the version of a program that a checkout pins for mise or asdf.

The version manager must not read the checkout's files itself, since they can also name a program, a plugin or a command
to run. It gets only a `Pin.line`, which can select nothing but a release of the program's own project.
"""

import re
import stat
import tomllib
from contextlib import suppress
from pathlib import Path
from typing import Any, Final, NamedTuple

TOOL_VERSIONS: Final = ".tool-versions"
_FILES: Final = (
    *(".mise.local.toml", "mise.local.toml", ".mise.toml", "mise.toml", ".mise/config.toml", "mise/config.toml"),
    *(".config/mise.toml", ".config/mise/config.toml", TOOL_VERSIONS),
)
"""The files of one directory, in decreasing precedence."""
_BACKENDS: Final = ("aqua", "github", "ubi")
_PROJECTS: Final = {
    "helm": ("helm/helm",),
    "kustomize": ("kubernetes-sigs/kustomize",),
    "kubectl": ("kubernetes/kubectl", "kubernetes/kubernetes/kubectl"),
}
_LATEST: Final = "latest"
_VERSION: Final = re.compile(rf"{_LATEST}|v?[0-9]++(?:[.+-]\w++){{0,8}}", re.ASCII)
_MAX_BYTES: Final = 1 << 16
_MAX_LINE_LENGTH: Final = 1000
"""tomllib needs quadratic memory for a key with many dots."""


class Pin(NamedTuple):
    """The entry for a program in a ``file``. It has no ``tool`` and ``version`` if those are not safe to pass on."""

    file: Path
    tool: str = ""
    version: str = ""

    @property
    def line(self) -> str:
        """The entry as a line of `TOOL_VERSIONS`, or an empty string."""
        return f"{self.tool} {self.version}\n" if self.version else ""

    def allows(self, number: str, *, is_default: bool) -> bool:
        """Return whether a program with a version number, such as ``3.19.0``, is the pinned one.

        ``is_default`` says that the version manager has chosen the program without the pin.
        """
        if self.version == _LATEST:
            return bool(number) and not is_default
        pinned = self.version.removeprefix("v")
        return bool(pinned) and number.startswith(pinned) and not number.removeprefix(pinned)[:1].isalnum()


def find(name: str, directory: Path) -> Pin | None:
    """Return the pin of a program in the nearest file in or above a directory that has one."""
    safe_tools = {name, *(f"{backend}:{project}" for backend in _BACKENDS for project in _PROJECTS[name])}
    for parent in (directory, *directory.parents):
        for file in (parent / file_name for file_name in _FILES):
            for tool, version in _versions(file).items():
                if tool in safe_tools and _VERSION.fullmatch(version):
                    return Pin(file, tool, version)
                if re.split("[:/]", tool.partition("[")[0])[-1] in (name, f"asdf-{name}"):
                    return Pin(file)
    return None


def _versions(file: Path) -> dict[str, str]:
    """Return the preferred version of each tool in a file, or nothing if the file is missing, malformed or a link."""
    with suppress(OSError, ValueError, RecursionError):
        if not stat.S_ISREG(file.lstat().st_mode):
            return {}
        with file.open("rb") as stream:
            text = stream.read(_MAX_BYTES).decode(errors="replace")
        lines = [line for line in text.split("\n") if len(line) <= _MAX_LINE_LENGTH]
        if file.name == TOOL_VERSIONS:
            entries = [line.partition("#")[0].split() for line in lines]
            return {words[0]: words[1] for words in entries if len(words) > 1}
        tools = tomllib.loads("\n".join(lines)).get("tools")
        if isinstance(tools, dict):
            return {tool: _first_version(value) for tool, value in tools.items()}
    return {}


def _first_version(value: Any) -> str:
    """Return the version in an entry of mise's ``[tools]``, which is a string, a table or a list of those."""
    if isinstance(value, list) and value:
        value = value[0]
    if isinstance(value, dict):
        value = value.get("version")
    return value if isinstance(value, str) else ""
