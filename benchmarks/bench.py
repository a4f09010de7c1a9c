"""What a group needs for one run: sizes, a directory, the programs, and a place for its measurements."""

import os
import shutil
import sys
import tempfile
from collections.abc import Container, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from random import Random
from statistics import median

from benchmarks import processes
from benchmarks.inputs.files import as_yaml
from benchmarks.peers import Peers
from benchmarks.processes import Finished
from benchmarks.results import CPU, Measurement
from crdkit.apimachinery.meta.types import JsonObject

type Command = Sequence[str | Path]


@dataclass
class Bench:
    """One run of one group. ``programs`` is the directory with the ``crdkit`` and ``pytest`` to measure."""

    group: str
    seed: int
    scale: float
    directory: Path
    programs: Path
    peers: Peers
    measurements: list[Measurement] = field(default_factory=list)

    def random(self) -> Random:
        """Return a new generator for this run's seed."""
        return Random(self.seed)  # noqa: S311

    def scaled(self, count: int) -> int:
        """Return a number of objects or repetitions at this run's scale."""
        return max(1, round(count * self.scale))

    def sizes(self, large: int) -> tuple[int, int]:
        """Return the sizes of the small and the large input, given the latter at full scale."""
        small = self.scaled(large // 10)
        return small, 10 * small

    def record(self, name: str, size: int, value: float, unit: str = CPU, *, is_peer: bool = False) -> None:
        """Add a measurement. Times are given in seconds."""
        value *= 1000 if unit.endswith("ms") else 1
        self.measurements.append(Measurement(self.group, name, unit, size, self.seed, is_peer, value))

    def has(self, *programs: str) -> bool:
        """Return whether programs are on the PATH, and report those that are not."""
        missing = [name for name in programs if not shutil.which(name)]
        if missing:
            print(f"{self.group}: rows are left out for lack of {', '.join(missing)}", file=sys.stderr)
        return not missing

    def write(self, name: str | Path, content: str | Sequence[JsonObject]) -> Path:
        """Write text or YAML documents to a file in this run's directory."""
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content if isinstance(content, str) else as_yaml(content))
        return path

    def new_directory(self) -> Path:
        """Create an empty directory."""
        return Path(tempfile.mkdtemp(dir=self.directory))

    def environment(self, **variables: str) -> dict[str, str]:
        """Return the environment for a program, with an empty cache and none of the user's settings or clusters."""
        home = self.new_directory()
        inherited = {name: value for name, value in os.environ.items() if not name.startswith(("PYTHON", "PYTEST"))}
        own = {f"XDG_{name}_HOME": str(home / name.lower()) for name in ("CACHE", "CONFIG", "DATA", "STATE")}
        own |= {"KUBECONFIG": str(home / "none"), "KUBECACHEDIR": str(home / "kube"), "TMPDIR": str(home)}
        return inherited | own | {"PATH": f"{self.programs}{os.pathsep}{os.environ['PATH']}"} | variables

    def run(
        self, command: Command, *, statuses: Container[int] = (0,), cwd: Path | None = None, **variables: str
    ) -> Finished:
        """Run a command with further environment variables."""
        return processes.run(command, cwd or self.directory, self.environment(**variables), statuses)

    def time(
        self,
        name: str,
        size: int,
        command: Command,
        *,
        peer: Command = (),
        statuses: Container[int] = (0,),
        times: int = 1,
    ) -> None:
        """Record the median CPU time of a command, and that of its peer. They take turns."""
        commands = [command, peer] if peer else [command]
        turns = [[self.run(each, statuses=statuses).cpu for each in commands] for _ in range(self.scaled(times))]
        for index, samples in enumerate(zip(*turns, strict=True)):
            self.record(name, size, median(samples), is_peer=index > 0)
