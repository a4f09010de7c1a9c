"""CPU time of ``crdkit validate`` on a repository: with an empty cache, a second time, and on a pull request."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any, Final

from benchmarks.results import Row, Skipped
from benchmarks.server import child_environment

COUNT: Final = 50
"""The number of value files, and of kustomizations."""
_ROUNDS: Final = 3
_VALUES: Final = {"ingress": {"enabled": True}, "autoscaling": {"enabled": True}}
_COMMIT: Final = "-c user.name=a -c user.email=a@example.com commit --quiet --message=base"


def measure(_seconds: float, count: int = COUNT, rounds: int = _ROUNDS) -> Iterator[Row]:
    """Measure kustomizations that each have a workload, and as many releases of the chart from ``helm create``.

    Raises `Skipped`.
    """
    if not (shutil.which("helm") and (shutil.which("kustomize") or shutil.which("kubectl"))):
        raise Skipped("helm and kustomize or kubectl are needed")
    with tempfile.TemporaryDirectory() as name:
        repository = Path(name, "fleet")
        cache = Path(name, "cache")
        repository.mkdir()
        run = partial(_cpu_seconds, repository, child_environment() | {"XDG_CACHE_HOME": str(cache)})
        run("helm", "create", "web")
        for number in range(count):
            _write_application(repository, f"app-{number}", replicas=1)
        for command in ("init --quiet", "add --all", _COMMIT):
            run("git", *command.split())
        _write_application(repository, "app-0", replicas=2)
        validate = partial(run, sys.executable, "-m", "crdkit", "validate", ".")
        validate("--against=HEAD")  # This compiles the modules.
        samples = []
        for _ in range(rounds):
            shutil.rmtree(cache, ignore_errors=True)
            against = validate("--against=HEAD")
            shutil.rmtree(cache)
            samples.append((validate(), validate(), against))
    first, second, against = map(median, zip(*samples, strict=True))
    yield Row(f"validate {count} releases and {count} kustomizations", first, "s CPU")
    yield Row("the same a second time", second, "s CPU", goal=first / 4)
    yield Row("--against with one changed file and an empty cache", against, "s CPU", goal=1.3 * first)


def _write_application(repository: Path, name: str, replicas: int) -> None:
    pod = {"metadata": {"labels": {"app": "worker"}}, "spec": {"containers": [{"name": "worker", "image": "worker:1"}]}}
    workload = {"replicas": replicas, "selector": {"matchLabels": {"app": "worker"}}, "template": pod}
    files = {
        f"apps/{name}/kustomization.yaml": {"namespace": name, "resources": ["worker.yaml"]},
        f"apps/{name}/worker.yaml": _object("apps/v1", "Deployment", "worker", workload),
        f"web/ci/{name}-values.yaml": _VALUES | {"fullnameOverride": name},
    }
    for path, content in files.items():
        (repository / path).parent.mkdir(parents=True, exist_ok=True)
        (repository / path).write_text(json.dumps(content))


def _object(api_version: str, kind: str, name: str, spec: dict[str, Any]) -> dict[str, Any]:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": spec}


def _cpu_seconds(directory: Path, environment: dict[str, str], *command: str) -> float:
    before = os.times()
    subprocess.run(command, cwd=directory, env=environment, capture_output=True, check=True)  # noqa: S603
    after = os.times()
    return after.children_user + after.children_system - before.children_user - before.children_system
