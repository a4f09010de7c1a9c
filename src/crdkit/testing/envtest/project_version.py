"""Finds the Kubernetes version that a project's envtest suite is written for.

The Makefile and go.mod are only read, and nothing in them is run or expanded. Where that is not enough to know which
version ``make test`` would use, the result says so.
"""

import glob
import os
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.version import DEFAULT, SUPPORTED, KubeVersion
from crdkit.testing.envtest.project import find_project, read_text

_STANDARD_NAME: Final = "ENVTEST_K8S_VERSION"
"""The variable of kubebuilder's Makefile. It counts even if no Makefile uses it."""
_NAME: Final = r"(?:ENVTEST|KUBEBUILDER_ASSETS|KUBEBUILDER_ENVTEST)(?:_(?:K8S|KUBE|KUBERNETES|ASSETS|BIN))?_VERSION"
"""Matches the name of a variable that may pin the version."""
_KUBERNETES_IN_NAME: Final = re.compile(r"_K8S_|_KUBE_|_KUBERNETES_|ASSETS_")
_KUBERNETES_IN_VALUE: Final = re.compile(r"""["']?(?:<=|<|~|)v?1\.[0-9]{2}""")
_REFERENCE: Final = re.compile(rf"\$[({{]({_NAME})\b")
_ASSIGNMENT: Final = re.compile(rf"(?:[^:=]*:)?\s*+(?:(?:export|override)\s++)*({_NAME})\s*+[:?+!]*=(.*)")
"""Matches an assignment in a Makefile, which may be for one target, as in ``test: NAME = value``."""
_BY_DEFAULT: Final = "by default; cannot tell the project's version, so pass --kube-version"


class _Assignment(NamedTuple):
    name: str
    value: str
    file: Path


class ProjectVersion(NamedTuple):
    """The version that a suite asks for."""

    text: str
    """The version in a form that `KubeVersion.parse` accepts, such as ``1.34`` or ``1.34.1``."""
    source: str
    """Says where the version comes from, such as ``from --kube-version``."""

    @property
    def is_default(self) -> bool:
        """Whether neither the user nor the project names a version."""
        return self.source == _BY_DEFAULT


def find(option: str | None, command: Sequence[str], directory: Path) -> ProjectVersion:
    """Return the version for a test command that runs in ``directory``. ``option`` is the value of ``--kube-version``.

    Raises `ValueError` if the option, or a variable such as ENVTEST_K8S_VERSION, is set to anything but a version.
    """
    project = find_project(command, directory)
    pins = _pins(project.makefile) if project.makefile else []
    for value, source in _explicit_values(option, command, [_STANDARD_NAME, *(pin.name for pin in pins)]):
        try:
            return ProjectVersion(resolve_selector(value), f"from {source}")
        except ValueError as error:
            raise ValueError(f"{source}: {error}") from error
    # Of several values, which one make uses depends on its conditionals and targets.
    value = pins[0].value if len({pin.value for pin in pins}) == 1 else ""
    if text := _literal_version(value):
        return ProjectVersion(text, f"from {pins[0].name} in {os.path.relpath(pins[0].file, directory)}")
    go_mod = project.root / "go.mod"
    if not (text := _api_version(read_text(go_mod))):
        return ProjectVersion(str(DEFAULT), _BY_DEFAULT)
    source = f"from k8s.io/api in {os.path.relpath(go_mod, directory)}"
    # kubebuilder's Makefile computes the variable from the version of that module, too.
    if project.makefile and not re.search(r"k8s\.io/api\b", value):
        source += "; cannot tell which version the Makefile uses"
    return ProjectVersion(text, source)


def _explicit_values(option: str | None, command: Sequence[str], names: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield each version that the user has set for this run, with its source, in the order of precedence.

    ``names`` are the variables that hold a version.
    """
    if option is not None:
        yield option, "--kube-version"
    for argument in reversed(command):  # as in: make test ENVTEST_K8S_VERSION=1.34
        name, _, value = argument.partition("=")
        if value and name in names:
            yield value, f"{name} in the command"
    for name in names:
        if value := os.environ.get(name, "").strip():
            yield value, f"{name} in the environment"


def resolve_selector(selector: str) -> str:
    """Return the newest version that a selector of setup-envtest matches, such as ``1.34`` for ``<1.35``.

    Raises `ValueError` if ``selector`` is not a version. The forms are listed by ``setup-envtest --help``.
    """
    if selector in ("latest", "latest-on-disk"):
        return str(SUPPORTED[-1])
    match = re.fullmatch(r"(<=|<|~|)v?([0-9]{1,9})\.([0-9]{1,9})(?:\.(?:[x*]|([0-9]{1,9})))?!?", selector)
    if not match:
        kube = _parse_quietly(selector)  # A version may also have a suffix, as in v1.34.1-eks-3cfe0ce.
        return kube.in_place_of or kube.release
    operator, major, minor, patch = match.groups()
    minor_release = f"{major}.{minor}"
    if operator == "<":
        if int(patch or 0) > 0:
            return f"{minor_release}.{int(patch) - 1}"
        return f"{major}.{int(minor) - 1}" if int(minor) > 0 else str(SUPPORTED[-1])
    if patch is None:
        return minor_release
    newest = _parse_quietly(minor_release)
    if operator == "~" and not newest.in_place_of and int(patch) <= newest.patch:
        return minor_release
    return f"{minor_release}.{patch}"


def _parse_quietly(text: str) -> KubeVersion:
    return KubeVersion.parse(text, lambda _: None)


def _literal_version(value: str) -> str:
    """Return the version that the value of a make variable selects, or "" if the value is anything but a version."""
    try:
        return resolve_selector(value.strip("\"'"))
    except ValueError:
        return ""


def _pins(makefile: Path) -> list[_Assignment]:
    """Return all assignments of a Makefile to the variables that pin the version of Kubernetes."""
    by_name = defaultdict(list)
    used = {_STANDARD_NAME}  # Flux's source-controller still assigns a variable that it no longer uses.
    for file, line in _makefile_lines(makefile):
        used.update(_REFERENCE.findall(line))
        if match := _ASSIGNMENT.fullmatch(line):
            name, value = match.groups()
            if not value.lstrip().startswith((f"$({name})", f"${{{name}}}")):  # A recipe passes the variable on.
                by_name[name].append(_Assignment(name, value.strip(), file))
    pins = []
    for name, assignments in by_name.items():
        if name in used and any(map(_is_about_kubernetes, assignments)):
            pins += assignments
    return pins


def _is_about_kubernetes(assignment: _Assignment) -> bool:
    """Return whether the name or the value in an assignment shows that it is the version of Kubernetes.

    ENVTEST_VERSION is ``1.34.x`` in kro, but in kubebuilder it is the version of setup-envtest, such as ``latest``.
    """
    return bool(_KUBERNETES_IN_NAME.search(assignment.name) or _KUBERNETES_IN_VALUE.match(assignment.value))


def _makefile_lines(makefile: Path) -> Iterator[tuple[Path, str]]:
    """Yield each logical line, without comments, of a Makefile and of the files that it includes without variables."""
    pending = [makefile]
    seen = set()
    while pending:
        path = pending.pop()
        if (identity := os.path.realpath(path)) in seen:
            continue
        seen.add(identity)
        for line in read_text(path).replace("\\\n", " ").splitlines():
            statement = line.partition("#")[0]
            match statement.split():
                case ["include" | "-include" | "sinclude", *names]:
                    for name in names:
                        pending += _included_files(name, makefile.parent)
                case _:
                    yield path, statement


def _included_files(pattern: str, directory: Path) -> list[Path]:
    """Return the files that a word of an ``include`` names, such as cert-manager's ``make/_shared/*/00_mod.mk``."""
    if "\0" in pattern:
        return []
    return [directory / name for name in sorted(glob.glob(pattern, root_dir=directory))]  # noqa: PTH207 (may be absolute)


def _api_version(go_mod: str) -> str:
    """Return the minor release, such as ``1.34``, whose k8s.io/api the text of a go.mod selects, or ""."""
    required = ""
    replacements = {}
    for directive in _go_directives(go_mod):
        match directive:
            case ["require", "k8s.io/api", version]:
                required = version
            case ["replace", "k8s.io/api", "=>", *target]:
                replacements[""] = "".join(target[1:])
            case ["replace", "k8s.io/api", version, "=>", *target]:
                replacements[version] = "".join(target[1:])
    selected = replacements.get(required, replacements.get("", required))
    # Kubernetes 1.34 publishes its modules as v0.34. A commit has the version v0.0.0, and a directory has none.
    match = re.match(r"v[01]\.([1-9][0-9]{0,8})\.", selected)
    return f"1.{match[1]}" if match else ""


def _go_directives(go_mod: str) -> Iterator[list[str]]:
    """Yield the words of each directive in a go.mod. One in a block, such as ``require (...)``, gets its keyword."""
    block: list[str] = []
    for line in go_mod.splitlines():
        words = line.partition("//")[0].replace("(", " ( ").replace('"', "").split()
        if words[-1:] == ["("]:
            block = words[:-1]
        elif words == [")"]:
            block = []
        else:
            yield block + words
