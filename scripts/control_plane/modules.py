"""Downloads the Go modules of a Kubernetes release, and builds programs that depend on them."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Final

CACHE: Final = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache").absolute() / "crdkit-control-planes"
"""Has a directory for each release, with the modules in ``source`` and the programs in ``bin``."""
_MODULE: Final = "k8s.io/kubernetes"
_STAGING: Final = "./staging/src/"
_VERSION_PACKAGES: Final = ("k8s.io/component-base/version", "k8s.io/client-go/pkg/version")
_PROGRESS_SECONDS: Final = 15


def resolve(version: str) -> str:
    """Return a release such as ``1.37.2`` or ``1.38.0-rc.0``. For ``1.37`` or ``latest``, that is the newest one."""
    version = version.removeprefix("v")
    if re.fullmatch(r"1\.\d+\.\d+(-rc\.\d+)?", version):
        return version
    if not re.fullmatch(r"1\.\d+|latest", version):
        sys.exit(f"{version!r} is not a Kubernetes version such as 1.37.2, 1.38.0-rc.0, 1.37 or latest")
    published = [name.removeprefix("v") for name in _published(_MODULE) if re.fullmatch(r"v[\d.]+(-rc\.\d+)?", name)]
    if version == "latest":
        return [release for release in published if release == final(release)][-1]
    matching = [release for release in published if release.startswith(f"{version}.")]
    if not matching:
        sys.exit(f"The Go module {_MODULE} has no release or candidate of {version}")
    return matching[-1]


def final(release: str) -> str:
    """Return the release that a candidate stands for, such as ``1.38.0`` for ``1.38.0-rc.0``, or a release itself."""
    return release.partition("-")[0]


def _published(module: str) -> list[str]:
    """Return the versions of a Go module, oldest first."""
    return _go("list", "-m", "-versions", module).split()[1:]


def _library_version(release: str) -> str:
    """Return the version of a release's libraries. A candidate gets those of its final release once they exist."""
    version = f"v0.{release.removeprefix('1.')}"
    if version != final(version) and final(version) in _published("k8s.io/apiserver"):
        return final(version)
    return version


def workspace(release: str) -> Path:
    """Return a Go workspace with the modules of a release, laid out as in the repository kubernetes/kubernetes.

    The files of a workspace have no version in their paths. So error messages name the same files as those of an
    official build, and two patch releases share most of their compiled packages.
    """
    directory = CACHE / release / "source"
    if directory.exists():
        return directory
    libraries = _library_version(release)
    report(f"Downloading the modules of Kubernetes {release}, with the libraries {libraries}")
    CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=CACHE) as temporary:  # An interrupted download must not look complete.
        root = Path(temporary, "source")
        _copy_module(f"{_MODULE}@v{release}", root)
        shutil.rmtree(root / "vendor", ignore_errors=True)
        required = {module["Path"] for module in json.loads(_go("mod", "edit", "-json", directory=root))["Require"]}
        for member in json.loads(_go("work", "edit", "-json", directory=root))["Use"]:
            path = member["DiskPath"]
            name = path.removeprefix(_STAGING)
            if name in required:
                _copy_module(f"{name}@{libraries}", root / path)
            elif path != ".":
                _go("work", "edit", f"-dropuse={path}", directory=root)
        directory.parent.mkdir(exist_ok=True)
        root.rename(directory)
    return directory


def _copy_module(query: str, target: Path) -> None:
    _go("mod", "download", query)
    source = _go("list", "-m", "-f", "{{.Dir}}", query).strip()
    shutil.copytree(source, target, copy_function=shutil.copyfile)
    for directory, _, _ in os.walk(target):  # Go's module cache is read-only.
        Path(directory).chmod(0o755)


def build(release: str, sources: list[str], output: Path) -> None:
    """Build a program with the modules of a release. ``sources`` are one import path, or the paths of Go files.

    An output whose name ends in ``.test`` gets the package's tests. Go reports no progress for such a build.
    Exits with Go's message if that fails. Go's own cache lets an interrupted build continue.
    """
    directory = workspace(release)
    report(f"Building {output.name} for Kubernetes {release}")
    total = len(_go("list", "-deps", *sources, directory=directory).split())
    output.parent.mkdir(parents=True, exist_ok=True)
    partial = output.with_name(f"{output.name}.{os.getpid()}")
    flags = ["-v", "-trimpath", "-buildvcs=false", "-gcflags=all=-dwarf=false", f"-ldflags={_linker_flags(release)}"]
    action = ["test", "-c", "-vet=off"] if output.suffix == ".test" else ["build"]
    command = ["go", *action, *flags, "-o", partial, *sources]
    lines = []
    reported = time.monotonic()
    with subprocess.Popen(command, cwd=directory, env=_environment(), stderr=subprocess.PIPE, text=True) as process:
        for line in process.stderr:
            lines.append(line)
            if time.monotonic() > reported + _PROGRESS_SECONDS:
                report(f"  {len(lines):,} of at most {total:,} packages")
                reported = time.monotonic()
    if process.returncode:
        sys.exit("".join(line for line in lines if " " in line))  # The other lines are the names of packages.
    partial.replace(output)


def _linker_flags(release: str) -> str:
    """Return the flags that set a program's version. A candidate reports that of its release, as recordings need."""
    major, minor, _ = final(release).split(".")
    values = {"gitVersion": f"v{final(release)}", "gitMajor": major, "gitMinor": minor}
    variables = [f"-X {package}.{name}={value}" for package in _VERSION_PACKAGES for name, value in values.items()]
    return " ".join(["-s", "-w", *variables])


def _environment() -> dict[str, str]:
    # The compiler is faster if it collects its garbage less often.
    return {"GOGC": "400", **os.environ, "CGO_ENABLED": "0", "GOWORK": ""}


def _go(*arguments: str, directory: Path | None = None) -> str:
    if not shutil.which("go"):
        sys.exit("go is not on the PATH; make tools installs it into .tools/bin")
    process = subprocess.run(
        ["go", *arguments], cwd=directory, env=_environment(), capture_output=True, text=True, check=False
    )
    if process.returncode:
        sys.exit(explain_go_error(process.stderr.strip()))
    return process.stdout


def explain_go_error(message: str) -> str:
    """Return an error message of the go command, with the remedy if it needs a newer Go or cannot get the release."""
    if match := re.search(r"requires go >= (\d+\.\d+[\d.]*)", message):
        remedy = f"Install it, or let Go download it: export GOTOOLCHAIN=go{match[1]}"
        return f"{message}\nThis release of Kubernetes needs Go {match[1]} or newer. {remedy}"
    if match := re.search(rf"{re.escape(_MODULE)}@v(1\.\d+)\.0:", message):
        return f"{message}\nIf only a candidate of this release is available, the version {match[1]} selects it."
    return message


def report(progress: str) -> None:
    """Print a line about the progress, apart from a command's results."""
    print(progress, file=sys.stderr, flush=True)
