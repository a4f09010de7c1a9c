"""Asks ``crdkit validate --against cluster:`` and kubectl or Helm about the same files, and compares the verdicts."""

import json
import os
import re
import subprocess
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final, NamedTuple

_FORBIDDEN: Final = re.compile(r'is forbidden: User "[^"]*" cannot |attempting to grant RBAC permissions')
_POD_REJECTED: Final = "its pods cannot be created"


class Verdict(NamedTuple):
    """The result that a program reports for a file or a chart."""

    error: str = ""
    is_unchecked: bool = False
    rejects_pod: bool = False
    """Whether crdkit rejects a workload's first pod, which a real server's dry run does not try."""


@dataclass
class Tally:
    """The number of verdicts of each sort, and a description of each that differs."""

    counts: Counter[str] = field(default_factory=Counter)
    differences: list[str] = field(default_factory=list)

    def add(self, name: str, real: Verdict, ours: Verdict) -> None:
        """Compare two verdicts. crdkit does not check the user's rights, but must say what it could not read."""
        if _FORBIDDEN.search(real.error):
            sort = "unchecked" if ours.is_unchecked or ours.error else "false pass"
        elif bool(real.error) == bool(ours.error) or (real.error and ours.rejects_pod):
            sort = "both reject" if real.error else "both accept"
        elif real.error:
            sort = "unchecked" if ours.is_unchecked else "false pass"
        else:
            sort = "false error"
        self.counts[sort] += 1
        if sort.startswith("false"):
            self.differences.append(f"{sort}: {name}\n  {(real.error or ours.error).strip()[:400]}")


@dataclass(frozen=True)
class Programs:
    """Runs the programs as the user, and in the namespace, of a kubeconfig's context."""

    crdkit: Sequence[str]
    kubeconfig: Path

    def run(self, *command: str | Path) -> subprocess.CompletedProcess[str]:
        directory = self.kubeconfig.parent
        variables = {"KUBECONFIG": str(self.kubeconfig), "KUBECACHEDIR": str(directory / "cache")}
        return subprocess.run(
            command, cwd=directory, env=os.environ | variables, capture_output=True, errors="replace", check=False
        )

    def verdict(self, *command: str | Path) -> Verdict:
        """Return the verdict of kubectl or Helm."""
        process = self.run(*command)
        return Verdict(process.stderr if process.returncode else "")

    def kubectl_verdicts(self, names: dict[Path, str], *flags: str) -> dict[Path, Verdict]:
        """Return the verdict on each file of one directory, given the name of its object.

        One process gets all files. Only a file about which its output leaves a doubt gets a process of its own.
        """
        command = ["kubectl", "apply", "--dry-run=server", *flags, "--filename"]
        process = self.run(*command, next(iter(names)).parent)
        accepted = Counter(re.findall(r"(?m)^[^/ ]+/(\S+) ", process.stdout))
        parts = re.split(r"(?m)^(?=Error from server|error[: ]|resource mapping|unable to|Warning:)", process.stderr)
        errors = {Path(path): part for part in parts for path in re.findall(r'(/[^\s"]+\.yaml)\b', part)}
        expected = Counter(name for path, name in names.items() if path not in errors)
        verdicts = {}
        for path, name in names.items():
            if path in errors:
                verdicts[path] = Verdict(errors[path])
            else:
                verdicts[path] = Verdict() if accepted[name] == expected[name] else self.verdict(*command, path)
        return verdicts

    def crdkit_verdicts(self, paths: Sequence[Path], *options: str) -> dict[Path, Verdict]:
        """Return the verdict on each of some files or charts. A file without objects gets a process of its own."""
        process = self.run(*self.crdkit, "validate", "--against=cluster:", "--output=json", *options, *paths)
        if process.returncode == 2 or not process.stdout:
            return dict.fromkeys(paths, Verdict(process.stderr))
        report = json.loads(process.stdout)
        errors = [entry for entry in report["findings"] if entry["severity"] == "error"]
        with_pod_errors = {self._given(entry["file"], paths) for entry in errors if _POD_REJECTED in entry["message"]}
        errors = [entry for entry in errors if _POD_REJECTED not in entry["message"]]
        messages = {self._given(entry["file"], paths): entry["message"] for entry in errors}
        # A chart has several reasons, and one for its README must not hide the others.
        unchecked = sorted(report["unchecked"], key=lambda entry: not entry["reason"].startswith("no objects"))
        reasons = {self._given(entry["file"], paths): entry["reason"] for entry in unchecked}
        verdicts = {}
        for path in paths:
            has_no_objects = reasons.get(path, "").startswith("no objects")
            if has_no_objects and path not in messages and len(paths) > 1:
                verdicts |= self.crdkit_verdicts([path], *options)
            else:
                is_unchecked = path in reasons and not has_no_objects
                verdicts[path] = Verdict(messages.get(path, ""), is_unchecked, path in with_pod_errors)
        return verdicts

    def _given(self, file: str, paths: Sequence[Path]) -> Path:
        """Return the path on the command line to which a file of a report belongs."""
        return paths[0] if len(paths) == 1 else self.kubeconfig.parent / file
