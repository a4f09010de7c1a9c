"""Builds the example operators in Go, Java and Rust, so that no test's time limit has to cover a first build."""

import json
import os
import shutil
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import Final, NamedTuple

import platformdirs
import pytest

from scripts.support import ROOT
from tests.support.requirements import Requirement

GENERATED: Final = shutil.ignore_patterns("__pycache__", "target")
_CACHE: Final = platformdirs.user_cache_path("crdkit-tests")
"""It is outside the checkout, so that a new clone does not compile the same crates again."""
_BUILD_SECONDS: Final = 3600
"""The limit for a build that hangs. From empty caches, Go needs about ten minutes of CPU time."""


class Example(NamedTuple):
    """An example operator, and the command that downloads its locked dependencies and compiles its tests."""

    directory: str
    requirement: Requirement
    command: str


EXAMPLES: Final[Mapping[str, Example]] = {
    "go": Example("go-operator", Requirement.GO, "go test -exec=true ./..."),
    "mvn": Example(
        "java-operator",
        Requirement.MAVEN,
        "mvn --batch-mode --quiet test-compile dependency:copy-dependencies -DincludeScope=runtime",
    ),
    "cargo": Example("rust-operator", Requirement.CARGO, "cargo test --quiet --locked --no-run"),
}
"""The examples, by the program that builds them."""


def needs(program: str) -> pytest.MarkDecorator:
    """Return the mark for a test that builds a program's example."""
    return EXAMPLES[program].requirement.skip_unless(os.name == "posix" and shutil.which(program))


def cache_variables(program: str) -> dict[str, str]:
    """Return the variables that let a build tool use the caches of `build`, even with another home directory."""
    if program == "go":
        return dict(json.loads(subprocess.check_output(["go", "env", "-json", "GOENV", "GOPATH", "GOCACHE"])))
    if program == "cargo":
        return {
            "CARGO_HOME": os.getenv("CARGO_HOME") or str(Path.home() / ".cargo"),
            "RUSTUP_HOME": os.getenv("RUSTUP_HOME") or str(Path.home() / ".rustup"),
            "CARGO_TARGET_DIR": str(_CACHE / "cargo"),
        }
    return {}  # Java does not read the variable HOME.


def build(program: str, directory: Path) -> Path:
    """Build a copy of a program's example in ``directory``, and return its path. This fills the program's caches.

    The test must have the mark from `needs`. It fails if a dependency cannot be downloaded.
    """
    example = EXAMPLES[program]
    import fcntl

    copy = directory / example.directory
    # With the times of the originals, Cargo could take another clone's build for this one.
    shutil.copytree(ROOT / "examples" / example.directory, copy, ignore=GENERATED, copy_function=shutil.copy)
    environment = os.environ | cache_variables(program)
    _CACHE.mkdir(parents=True, exist_ok=True)
    with (_CACHE / f"{program}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Another worker would compile the same libraries again.
        subprocess.run(example.command.split(), cwd=copy, env=environment, check=True, timeout=_BUILD_SECONDS)
    return copy
