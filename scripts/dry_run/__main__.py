"""Give the same files to crdkit validate --against cluster: and to kubectl or Helm, and list the verdicts that differ.

The cluster is a real kube-apiserver: the release in KUBE_RELEASE, or else the one on the PATH. Each PATH is a chart,
or a file or directory of manifests.
"""

import argparse
import shutil
import sys
import tempfile
from pathlib import Path

from crdkit.checkers.manifests.find.sources import read_source
from crdkit.checkers.manifests.parse import documents
from scripts.control_plane.processes import control_plane
from scripts.differential.servers import RELEASE
from scripts.dry_run.comparison import Comparison


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m scripts.dry_run", description=__doc__)
    parser.add_argument("paths", nargs="*", type=Path, metavar="PATH")
    parser.add_argument("--spellings", type=int, default=500, help="the number of generated files")
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--crdkit", help="the program to test, if not the one of this environment")
    options = parser.parse_args()
    directory = Path(tempfile.mkdtemp(prefix="crdkit-dry-run-")).resolve()
    with control_plane(RELEASE) as plane:
        crdkit = [options.crdkit] if options.crdkit else [sys.executable, "-m", "crdkit"]
        comparison = Comparison(plane, directory, crdkit, options.seed)
        comparison.compare_spellings(options.spellings)
        for path in options.paths:
            if (path / "Chart.yaml").exists():
                comparison.compare_chart(path.resolve())
            else:
                values = [document.value for document in documents.objects(read_source(str(path)))]
                comparison.compare_manifests([value for value in values if {"kind", "metadata"} <= value.keys()])
    counts = ", ".join(f"{count} {sort}" for sort, count in sorted(comparison.tally.counts.items()))
    print(*comparison.tally.differences, counts, sep="\n")
    if comparison.tally.differences:
        sys.exit(f"The files are in {directory}.")
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
