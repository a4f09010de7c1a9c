"""Run the real kubectl against a test server."""

import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

import yaml

from scripts.support.programs import KUBECTL_VERSIONS

NEWEST: Final[tuple[str | None, ...]] = tuple(KUBECTL_VERSIONS)[-1:] or (None,)
"""Parameters of the `kubectl` fixture for tests that need only one version."""


@dataclass(frozen=True)
class Kubectl:
    """Runs kubectl with an isolated kubeconfig and cache."""

    program: Path
    kubeconfig: str
    cache: Path

    @property
    def command(self) -> list[str]:
        """The executable and the flags common to all commands."""
        return [str(self.program), "--kubeconfig", self.kubeconfig, "--cache-dir", str(self.cache)]

    def run(self, *arguments: str, stdin: object = None) -> subprocess.CompletedProcess[str]:
        """Run a command. ``stdin`` is a string, an object to send as YAML, or a list of such objects."""
        documents = stdin if isinstance(stdin, list) else [stdin]
        text = stdin if isinstance(stdin, str) else yaml.safe_dump_all(documents) if stdin is not None else ""
        return subprocess.run(
            [*self.command, *arguments], input=text, capture_output=True, text=True, timeout=60, check=False
        )

    def __call__(self, *arguments: str, stdin: object = None) -> str:
        """Run a command that must succeed, and return its standard output."""
        result = self.run(*arguments, stdin=stdin)
        assert result.returncode == 0, f"kubectl {' '.join(arguments)}: {result.stderr}"
        return result.stdout

    def fails(self, *arguments: str, stdin: object = None) -> str:
        """Run a command that must fail, and return its standard error."""
        result = self.run(*arguments, stdin=stdin)
        assert result.returncode != 0, f"kubectl {' '.join(arguments)} succeeded: {result.stdout}"
        return result.stderr

    def get(self, *arguments: str) -> Any:
        """Return the parsed output of ``kubectl get``."""
        return yaml.safe_load(self("get", *arguments, "-o", "yaml"))
