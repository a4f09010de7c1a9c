"""What a tool did with a repository, how that is recorded, and how two results are compared."""

import difflib
import hashlib
import re
from dataclasses import asdict, dataclass, field
from typing import Any

import yaml

from scripts.gitops.repositories import to_yaml
from scripts.support import ROOT

RECORDINGS = ROOT / "tests/gitops/recordings"
CLUSTER_SCOPED = {"ClusterRole", "CustomResourceDefinition", "Namespace"}
TRACKING_PREFIXES = (
    "argocd.argoproj.io/tracking-id",
    "kustomize.toolkit.fluxcd.io/name",
    "helm.toolkit.fluxcd.io/name",
)
NEVER_APPLIED = {"argocd.argoproj.io/hook": "Skip", "helm.sh/hook": "test"}
CHART_REVISION = re.compile(r"1\.0\.0([+_])[0-9a-z]{1,40}")


class Rejected(Exception):
    """A real program failed to deploy a repository."""


@dataclass
class Result:
    verdict: str = "accepted"
    message: str = ""
    """Why the repository was rejected. Messages are not compared."""
    read_in_source: list[str] = field(default_factory=list)
    """The steps that imitate a controller, according to its source code, because it could not be run."""
    objects: dict[str, Any] = field(default_factory=dict)
    """The rendered objects by kind, namespace and name."""

    def add(self, manifest: dict[str, Any], default_namespace: str = "") -> None:
        """Add a rendered object, without the labels and annotations by which the tools track it."""
        if not _is_compared(manifest):
            return
        manifest = _normalize(manifest)
        metadata = manifest["metadata"]
        for section in ("labels", "annotations"):
            entries = metadata.pop(section, None) or {}
            kept = {key: value for key, value in entries.items() if not key.startswith(TRACKING_PREFIXES)}
            if kept:
                metadata[section] = kept
        namespace = metadata.pop("namespace", None) or default_namespace
        name = metadata.get("name") or metadata["generateName"]
        if namespace and manifest["kind"] not in CLUSTER_SCOPED:
            name = f"{namespace}/{name}"
        self.objects[f"{manifest['kind']} {name}"] = manifest

    def note_imitated(self, step: str) -> None:
        if step not in self.read_in_source:
            self.read_in_source.append(step)


def _is_compared(manifest: dict[str, Any]) -> bool:
    """Return False for the tools' own configuration, and for the hooks that a sync does not apply."""
    metadata = manifest["metadata"]
    if manifest["kind"] in {"Application", "HelmRelease"} or metadata.get("namespace") == "flux-system":
        return False
    annotations = metadata.get("annotations") or {}
    return not any(annotations.get(key) == value for key, value in NEVER_APPLIED.items())


def _normalize(value: Any) -> Any:
    """Return a copy with sorted keys, a digest for each long string, and no revision in chart versions."""
    if isinstance(value, dict):
        return {key: _normalize(value[key]) for key in sorted(value)}
    if isinstance(value, list):
        return [_normalize(item) for item in value]
    if not isinstance(value, str):
        return value
    if len(value) > 1000:
        return f"{len(value)} characters with the digest {hashlib.sha256(value.encode()).hexdigest()[:12]}"
    return CHART_REVISION.sub(r"1.0.0\1REVISION", value)


def difference(real: Result, other: Result, other_name: str = "crdkit") -> str:
    """Describe how the verdicts differ, or else the objects of an accepted repository. Return "" if neither does."""
    if real.verdict != other.verdict:
        return f"real: {real.verdict} {real.message}\n{other_name}: {other.verdict} {other.message}"
    if real.verdict == "rejected":
        return ""
    real_lines = to_yaml([_normalize(real.objects)]).splitlines()
    other_lines = to_yaml([_normalize(other.objects)]).splitlines()
    return "\n".join(difflib.unified_diff(real_lines, other_lines, "real", other_name, lineterm=""))


def read_recordings(group: str) -> dict[str, Result]:
    """Return the recorded results of a group of cases by name."""
    path = RECORDINGS / f"{group}.yaml"
    if not path.exists():
        return {}
    recordings = yaml.load(path.read_text(encoding="utf-8"), yaml.CSafeLoader)
    return {name: Result(**fields) for name, fields in recordings.items()}


def write_recordings(group: str, results: dict[str, Result]) -> None:
    recordings = {}
    for name, result in results.items():
        recordings[name] = {key: value for key, value in asdict(result).items() if value}
    text = yaml.safe_dump(recordings, sort_keys=False, default_flow_style=None, width=120)
    header = '# Written by make differential-gitops GITOPS="--record". Do not edit.\n'
    (RECORDINGS / f"{group}.yaml").write_text(header + text, encoding="utf-8")
