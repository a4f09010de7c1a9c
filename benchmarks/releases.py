"""CPU time of ``crdkit validate`` on a repository of HelmReleases, beside that of their ``helm template`` calls."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Final

from benchmarks.results import Row, Skipped
from benchmarks.server import child_environment

RELEASES: Final = 50
_VALUES: Final = {"ingress": {"enabled": True}, "autoscaling": {"enabled": True}}


def measure(_seconds: float) -> Iterator[Row]:
    """Measure releases of the chart from ``helm create``, in a repository on loopback. Raises `Skipped`."""
    if not shutil.which("helm"):
        raise Skipped("helm is not installed")
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        run = partial(_cpu_seconds, directory)
        for command in ("create web", "package web --destination served", "repo index served"):
            run("helm", *command.split())
        handler = partial(SimpleHTTPRequestHandler, directory=directory / "served")
        with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            _write_releases(directory / "releases", f"http://127.0.0.1:{server.server_port}")
            validate = sys.executable, "-m", "crdkit", "validate", "releases", "--allow-remote"
            run(*validate)  # This fills the cache.
            server.shutdown()
        (directory / "values.json").write_text(json.dumps(_VALUES))
        helm = sum(run("helm", "template", f"web-{n}", "web", "--values=values.json") for n in range(RELEASES))
        yield Row(f"helm template, {RELEASES} times", helm, "s CPU")
        yield Row(f"validate {RELEASES} HelmReleases", run(*validate), "s CPU", goal=1.5 * helm + 3)


def _write_releases(directory: Path, url: str) -> None:
    chart = {"spec": {"chart": "web", "version": "0.1.0", "sourceRef": {"kind": "HelmRepository", "name": "charts"}}}
    objects = [("source.toolkit.fluxcd.io/v1", "HelmRepository", "charts", {"url": url})]
    spec = {"chart": chart, "values": _VALUES}
    releases = [("helm.toolkit.fluxcd.io/v2", "HelmRelease", f"web-{n}", spec) for n in range(RELEASES)]
    directory.mkdir()
    for api_version, kind, name, content in (*objects, *releases):
        manifest = {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": content}
        (directory / f"{name}.yaml").write_text(json.dumps(manifest))


def _cpu_seconds(directory: Path, *command: str) -> float:
    environment, before = child_environment() | {"XDG_CACHE_HOME": str(directory / "cache")}, os.times()
    subprocess.run(command, cwd=directory, env=environment, capture_output=True, check=True)  # noqa: S603
    after = os.times()
    return after.children_user + after.children_system - before.children_user - before.children_system
