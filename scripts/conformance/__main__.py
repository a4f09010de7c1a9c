"""Run specs of Kubernetes' e2e suite, each on a new simulated cluster. Exit with 1 if one fails unexpectedly."""

import argparse
import hashlib
import shlex
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from scripts.conformance import specs
from scripts.conformance.known_failures import KNOWN_FAILURES
from scripts.control_plane import modules
from scripts.control_plane.programs import program

HERE = Path(__file__).absolute().parent
# Specs connect to the addresses of pods and Services, which may belong to other machines on a real network.
WITHOUT_NETWORK = ["unshare", "--map-root-user", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
CLEANUP_SECONDS = 90


def cluster_command(release: str, trace: Path) -> list[str]:
    """Return the command that starts a simulated cluster, and runs the words that follow it."""
    entrypoint = str(HERE / "entrypoint.sh")
    agnhost = str(program(release, "agnhost"))
    return [
        *(sys.executable, "-m", "crdkit", "run", "--simulate"),
        f"--kube-version={modules.final(release)}",
        f"--simulation-rules={HERE / 'rules.yaml'}",
        f"--exec=*/agnhost:*={shlex.join([entrypoint, agnhost])}",
        f"--exec=*/busybox:*={shlex.join([entrypoint, 'env'])}",
        f"--trace-file={trace}",
        str(HERE / "node.yaml"),
        "--",
    ]


def spec_command(release: str, name: str) -> list[str]:
    """Return the command that runs one spec on the cluster that KUBECONFIG names."""
    return [
        str(program(release, "e2e.test")),
        f"--kubectl-path={program(release, 'kubectl')}",
        "--provider=skeleton",
        "--disable-log-dump",
        "--ginkgo.no-color",
        "--ginkgo.silence-skips",
        "--ginkgo.grace-period=5s",
        f"--ginkgo.timeout={specs.time_limit(name)}s",
        f"--ginkgo.focus={specs.focus(name)}",
    ]


def run(release: str, logs: Path, name: str) -> str:
    """Run one spec, keep its log and trace in a directory, and print and return its outcome."""
    log = logs / f"{hashlib.sha256(name.encode()).hexdigest()[:8]}.log"
    time_limit = ["timeout", "--foreground", "--kill-after=30", str(specs.time_limit(name) + CLEANUP_SECONDS)]
    cluster = cluster_command(release, log.with_suffix(".jsonl"))
    command = [*time_limit, *WITHOUT_NETWORK, *cluster, *spec_command(release, name)]
    started = time.monotonic()
    with log.open("w") as output, tempfile.TemporaryDirectory() as directory:
        print(name, file=output, flush=True)
        subprocess.run(command, cwd=directory, stdin=subprocess.DEVNULL, stdout=output, stderr=output, check=False)
    outcome = specs.outcome(log.read_text(errors="replace"))
    modules.report(f"{log.name} {outcome} after {time.monotonic() - started:.0f}s: {name}")
    return outcome


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m scripts.conformance", description=__doc__)
    parser.add_argument("release", type=modules.resolve, help="such as 1.37.2; 1.37 and latest select the newest one")
    parser.add_argument(
        "--focus",
        default=specs.CONFORMANCE,
        metavar="REGEX",
        help=f"run any specs whose names match, instead of the conformance specs of {', '.join(specs.SIGS)}",
    )
    parser.add_argument("--jobs", type=int, default=8, help="how many specs run at a time (default: %(default)s)")
    parser.add_argument("--logs", type=Path, default="build/conformance", help="the directory (default: %(default)s)")
    options = parser.parse_args()
    for name in ("kubectl", "agnhost"):  # Otherwise several threads would build them at once.
        program(options.release, name)
    listing = subprocess.check_output([program(options.release, "e2e.test"), "--list-tests"], text=True)
    names = specs.select(listing, options.focus)
    if not names:
        parser.error("no spec matches")
    options.logs.mkdir(parents=True, exist_ok=True)
    modules.report(f"Running {len(names)} specs, with their logs and traces in {options.logs}")
    with ThreadPoolExecutor(options.jobs) as pool:
        outcomes = pool.map(partial(run, options.release, options.logs.absolute()), names)
        summary = specs.summarize(dict(zip(names, outcomes, strict=True)), KNOWN_FAILURES)
    print("\n".join(summary.lines))
    return 0 if summary.is_successful else 1


if __name__ == "__main__":
    sys.exit(main())
