"""The cases, and the git repositories that they describe. ``cases/common.yaml`` explains their format."""

import base64
import json
import os
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

import yaml

from scripts.support import ROOT

CASES = ROOT / "tests/gitops/cases"
ORIGIN = "https://git.example.com/team/fleet.git"
PADDING = re.compile(r"PADDING_(\d{1,7})_BYTES")
GIT_ENVIRONMENT = {
    "GIT_CONFIG_GLOBAL": os.devnull,
    "GIT_AUTHOR_NAME": "Team",
    "GIT_AUTHOR_EMAIL": "team@example.com",
    "GIT_AUTHOR_DATE": "2026-01-01T00:00:00Z",
    "GIT_COMMITTER_NAME": "Team",
    "GIT_COMMITTER_EMAIL": "team@example.com",
    "GIT_COMMITTER_DATE": "2026-01-01T00:00:00Z",
}

Files = dict[str, Any]


@dataclass(frozen=True)
class Case:
    group: str
    """The name of the file in ``cases`` and in ``recordings``."""
    name: str
    tool: str
    commits: list[Files]
    dependencies: Files
    lenient_option: str
    """Set if the tool accepts the repository, and crdkit deliberately does so only with this option."""

    @property
    def id(self) -> str:
        return f"{self.group}/{self.name}"

    def has_file(self, name: str) -> bool:
        return any(Path(path).name == name for path in self.commits[-1])


def load_cases() -> list[Case]:
    """Read the cases of all groups."""
    common = (CASES / "common.yaml").read_text(encoding="utf-8")
    cases = []
    for path in sorted(CASES.glob("*.yaml")):
        if path.stem == "common":
            continue
        group = yaml.load(common + path.read_text(encoding="utf-8"), yaml.CSafeLoader)
        for name, definition in group["cases"].items():
            commits = [_files(name, group)]
            if "update" in definition:
                commits.append(merge(commits[0], definition["update"]))
            dependencies = definition.get("dependencies", {})
            cases.append(Case(path.stem, name, group["tool"], commits, dependencies, definition.get("lenient", "")))
    return cases


def _files(name: str, group: dict[str, Any]) -> Files:
    definition = group["cases"][name]
    inherited = group["files"]
    if "like" in definition:
        inherited = _files(definition["like"], group)
    return merge(inherited, definition.get("files", {}))


def merge(base: Any, patch: Any) -> Any:
    """Merge mappings recursively. A null in ``patch`` removes its key from ``base``, or is kept if there is none."""
    if not (isinstance(base, dict) and isinstance(patch, dict)):
        return patch
    merged = dict(base)
    for key, value in patch.items():
        if value is None and key in base:
            del merged[key]
        else:
            merged[key] = merge(base.get(key), value)
    return merged


def to_yaml(documents: list[Any]) -> str:
    """Return a YAML stream without aliases."""
    return yaml.dump_all(json.loads(json.dumps(documents)), Dumper=yaml.CSafeDumper, sort_keys=False, width=1000)


def from_yaml(text: str) -> list[Any]:
    """Return the documents of a YAML stream that are not empty."""
    return [document for document in yaml.load_all(text, yaml.CSafeLoader) if document]


def _padding(match: re.Match[str]) -> str:
    size = int(match[1])
    return base64.urlsafe_b64encode(Random(0).randbytes(size)).decode()[:size]


def write_files(directory: Path, files: Files) -> None:
    """Write files, each of which is text, a list of YAML documents or one document."""
    for name, content in files.items():
        path = directory / name
        if isinstance(content, str):
            text = content
        elif isinstance(content, list):
            text = to_yaml(content)
        else:
            text = to_yaml([content])
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(PADDING.sub(_padding, text), encoding="utf-8")


def git(directory: Path, *arguments: str) -> str:
    """Run git without the user's configuration, and return its output."""
    return subprocess.check_output(["git", *arguments], cwd=directory, env=os.environ | GIT_ENVIRONMENT, text=True)


def commit(directory: Path, files: Files) -> None:
    """Add a commit to the repository in a directory, which is created on first use."""
    write_files(directory, files)
    if not (directory / ".git").exists():
        git(directory, "init", "--quiet", "--template=", "--initial-branch=main")
        git(directory, "remote", "add", "origin", ORIGIN)
    git(directory, "add", "--all")
    git(directory, "-c", "maintenance.auto=false", "commit", "--quiet", "--message=Change the manifests")
