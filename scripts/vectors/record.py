"""Records the results of the test vectors, with a Go program that links the packages of a Kubernetes release."""

import json
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Final

from scripts.compat import releases
from scripts.control_plane import modules
from scripts.support.shared_data import CEL_CONFORMANCE
from scripts.vectors import conformance, files
from scripts.vectors.files import Result, Vector

_RECORDER: Final = Path(__file__).resolve().with_name("recorder")
_CEL_GO: Final = "cel.dev/cel-go"
_EARLIER_CEL_GO: Final = "github.com/google/cel-go"


def record(release: str) -> list[str]:
    """Record every vector, and return a line for each one whose result differs from the nearest recording."""
    if not CEL_CONFORMANCE.is_dir():
        sys.exit("CEL's conformance suite is missing; make tools downloads it")
    program = modules.CACHE / release / "bin" / "cel-recorder"
    _build(release, program)
    _update_conformance_ids()
    results = {path: _run(program, files.load(path)) for path in sorted(files.DATA.glob("*.jsonl"))}
    versions = files.recorded_versions()
    return [change for path in results for change in save(path, results[path], releases.minor(release), versions)]


def _build(release: str, program: Path) -> None:
    """Build the recorder with the path under which a release imports cel-go."""
    has_moved = _CEL_GO in (modules.workspace(release) / "go.mod").read_text(encoding="utf-8")
    with tempfile.TemporaryDirectory() as directory:
        for path in _RECORDER.glob("*.go"):
            source = path.read_text(encoding="utf-8")
            if not has_moved:
                source = source.replace(_CEL_GO, _EARLIER_CEL_GO)
            Path(directory, path.name).write_text(source, encoding="utf-8")
        modules.build(release, sorted(map(str, Path(directory).iterdir())), program)


def _update_conformance_ids() -> None:
    """Make the file of results list the cases of the installed conformance suite."""
    stored = {vector["id"]: vector for vector in files.read(files.CONFORMANCE_RESULTS)}
    files.write(files.CONFORMANCE_RESULTS, [stored.get(name, {"id": name}) for name in conformance.expressions()])


def _run(program: Path, vectors: Iterable[Vector]) -> list[Result]:
    lines = "\n".join(map(json.dumps, vectors)).encode()
    output = subprocess.run([program], input=lines, stdout=subprocess.PIPE, check=True).stdout
    output = re.sub(rb"selfType\d+", b"selfType0", output)  # Kubernetes takes this number from the clock.
    output = output.replace(b"spec.validation.openAPIV3Schema", b"$")
    return [json.loads(line) for line in output.splitlines()]


def save(path: Path, results: Sequence[Result], kube: str, versions: Sequence[str]) -> list[str]:
    """Store the results of one version in a file, keep those of the other versions, and describe the changes."""
    vectors = []
    changes = []
    for vector, result in zip(files.read(path), results, strict=True):
        earlier = {version: files.expected_result(vector, version) for version in versions}
        vectors.append(files.with_results(vector, earlier | {kube: result}))
        before = earlier[releases.nearest(kube, versions)]
        if before != result:
            changes.append(f"--- {vector['id']}: {_describe_change(before, result)}")
    files.write(path, vectors)
    return changes


def _describe_change(before: Result | None, now: Result) -> str:
    if before is None:
        return "new"
    names = [name for name in sorted(before | now) if before.get(name) != now.get(name)]
    return "; ".join(f"{name} was {json.dumps(before.get(name))}, now {json.dumps(now.get(name))}" for name in names)
