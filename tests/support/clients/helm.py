"""Runs Helm against a server."""

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Helm:
    """Runs helm in isolation from the user's configuration."""

    program: Path
    kubeconfig: str
    home: Path

    def run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        directories = {f"HELM_{kind}_HOME": str(self.home / kind) for kind in ("CACHE", "CONFIG", "DATA")}
        environment = {**os.environ, **directories, "KUBECONFIG": str(self.kubeconfig)}
        return subprocess.run(
            [str(self.program), *arguments], env=environment, capture_output=True, text=True, timeout=60, check=False
        )

    def __call__(self, *arguments: str) -> str:
        result = self.run(*arguments)
        assert result.returncode == 0, f"helm {' '.join(arguments)}: {result.stderr}"
        return result.stdout

    def fails(self, *arguments: str) -> str:
        result = self.run(*arguments)
        assert result.returncode != 0, f"helm {' '.join(arguments)} succeeded: {result.stdout}"
        return result.stderr
