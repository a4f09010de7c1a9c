"""Deploy small repositories with the real tools, and compare crdkit with them. Exit with 1 if a result differs."""

import argparse
import os
import shutil
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from scripts.gitops import cluster, offline
from scripts.gitops.argo import Argo
from scripts.gitops.clients import Helm, Kubectl
from scripts.gitops.flux import Flux
from scripts.gitops.repositories import Case, commit, load_cases, write_files
from scripts.gitops.results import Rejected, Result, difference, read_recordings, write_recordings

TOOLS = {"argo": Argo, "flux": Flux, "helm": Helm, "kubectl": Kubectl}


def deploy_all(tool_name: str, cases: list[Case], directory: Path) -> Iterator[tuple[Case, Result]]:
    """Start a cluster and one of the `TOOLS`, and yield the result of each case."""
    repository = directory / "fleet"
    with cluster.running(directory) as real:
        tool = TOOLS[tool_name](real, repository)
        real.keep_current_objects()
        for case in cases:
            real.reset()
            *earlier_commits, last_commit = case.commits
            for files in earlier_commits:
                commit(repository, files)
                tool.deploy(Result())
            commit(repository, last_commit)
            write_files(repository, case.dependencies)
            result = Result()
            try:
                tool.deploy(result)
            except Rejected as error:
                message = " ".join(str(error).replace(str(directory), "").split())
                result = Result("rejected", message[:500], result.read_in_source)
            yield case, result
            shutil.rmtree(repository)


def record(case: Case, result: Result, cases: list[Case]) -> None:
    """Store one result, in the order of the cases, and drop the recordings of cases that no longer exist."""
    results = read_recordings(case.group) | {case.name: result}
    names = [other.name for other in cases if other.group == case.group]
    write_recordings(case.group, {name: results[name] for name in names if name in results})


def report(case: Case, real: Result) -> bool:
    """Print how crdkit and the recording differ from a real result, and return whether either does."""
    with tempfile.TemporaryDirectory() as directory:
        os.environ["XDG_CACHE_HOME"] = f"{directory}/cache"
        differences = [difference(real, offline.validate(case, Path(directory, "fleet")))]
    recorded = read_recordings(case.group).get(case.name, Result("missing"))
    differences.append(difference(real, recorded, "recording"))
    for text in filter(None, differences):
        print(f"\n--- {case.id}\n{text}", flush=True)
    return any(differences)


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m scripts.gitops", description=__doc__)
    parser.add_argument("prefixes", nargs="*", default=[""], metavar="PREFIX", help="start of GROUP/CASE")
    parser.add_argument("--record", action="store_true", help="store the real results for tests/gitops")
    options = parser.parse_args()
    cases = load_cases()
    selected = [case for case in cases if case.id.startswith(tuple(options.prefixes))]
    if not selected:
        parser.error("no case matches")
    different = 0
    for tool in sorted({case.tool for case in selected}):
        with tempfile.TemporaryDirectory() as directory:
            for case, result in deploy_all(tool, [case for case in selected if case.tool == tool], Path(directory)):
                if options.record:
                    record(case, result, cases)
                different += report(case, result)
    print(f"\n{len(selected)} repositories, {different} with differences")
    return int(different > 0)


if __name__ == "__main__":
    sys.exit(main())
