"""Words the message for a test command that never started crdkit."""

import os
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.testing.envtest.project import BuildTool, Project, read_text

_FOREIGN_DIRECTORIES: Final = ("build", "node_modules", "target", "testdata", "vendor")
"""The directories of dependencies and of build output."""


class _Library(NamedTuple):
    """A library that starts kube-apiserver for the tests of one language."""

    suffixes: tuple[str, ...]
    download: re.Pattern[str]
    """Matches the source code that makes the library download a real server."""
    advice: str


_ENVTEST: Final = _Library(
    (".go",),
    re.compile(r"DownloadBinaryAssets\s*+[:=]\s*+true"),
    "If the suite sets DownloadBinaryAssets, UseExistingCluster or its own program paths, make that conditional:\n"
    '      DownloadBinaryAssets: os.Getenv("KUBEBUILDER_ASSETS") == "",',
)
_KUBE_API_TEST: Final = _Library(
    (".java", ".kt"),
    re.compile(r"kubeAPIVersion\s*+=|withApiServerVersion\("),
    "If the suite pins a version of Kubernetes, pass the same one, such as --kube-version 1.34.1.",
)
_ENVTEST_CRATE: Final = _Library(
    (".rs",),
    re.compile(r"\benvtest::"),
    "If the suite uses the crate envtest, turn its download off:\n"
    '      env.binary_assets_settings.download_binary_assets = std::env::var_os("KUBEBUILDER_ASSETS").is_none();',
)
_LIBRARIES: Final[Mapping[BuildTool, _Library]] = {
    BuildTool.GO: _ENVTEST,
    BuildTool.MAVEN: _KUBE_API_TEST,
    BuildTool.GRADLE: _KUBE_API_TEST,
    BuildTool.CARGO: _ENVTEST_CRATE,
}


def after_success(project: Project) -> str:
    """Return the message for a command that succeeded without starting crdkit, perhaps on a real server."""
    advice = [library.advice for library in _libraries(project)]
    if BuildTool.GRADLE in project.tools:
        advice.append("If the results were cached, pass --rerun-tasks to Gradle.")
    advice.append("If the tests use the cluster of your kubeconfig, run them with crdkit run instead.")
    advice.append("If these tests need no API server, pass --allow-unused.")
    return _message("the command did not start crdkit, so no test ran against it.", advice)


def after_failure(project: Project, version: str) -> str:
    """Return the message for a command that failed without starting crdkit, which would have served ``version``.

    The cause is usually in the command's own output, such as a compile error. So there is advice only for a suite
    whose source asks for a download.
    """
    advice = [library.advice for library in _libraries(project) if _asks_for_download(project, library, version)]
    return _message("the command failed without starting crdkit.", advice)


def _message(fact: str, advice: list[str]) -> str:
    return "\n  - ".join([f"crdkit envtest: {fact}", *advice])


def _libraries(project: Project) -> list[_Library]:
    return list(dict.fromkeys(_LIBRARIES[tool] for tool in project.tools))


def _asks_for_download(project: Project, library: _Library, version: str) -> bool:
    """Return whether a source file of the project makes a library download a server, and has not taken our advice."""
    for path in _source_files(project.root, library.suffixes):
        source = read_text(path)
        if library.download.search(source) and "KUBEBUILDER_ASSETS" not in source and f'"{version}"' not in source:
            return True
    return False


def _source_files(root: Path, suffixes: tuple[str, ...]) -> Iterator[Path]:
    for directory, children, names in os.walk(root):
        children[:] = [name for name in children if name not in _FOREIGN_DIRECTORIES and not name.startswith(".")]
        yield from (Path(directory, name) for name in names if name.endswith(suffixes))
