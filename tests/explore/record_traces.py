"""Records the traces that the tests of verdicts evaluate: ``python -m tests.explore.record_traces [CASE...]``."""

from __future__ import annotations

import gzip
import sys
import tempfile
from collections.abc import Iterable
from pathlib import Path

from crdkit.explore.traces import archive
from scripts.support import ROOT
from tests.support.explore.kites import CASES, RECORDINGS, record


def main(names: Iterable[str]) -> None:
    """Record some cases again."""
    for name in names:
        with tempfile.TemporaryDirectory() as directory:
            (exploration,) = archive.load(record(CASES[name], Path(directory)))
        # These name paths on this machine.
        exploration.paths = ["scenario.yaml"]
        exploration.options = []
        exploration.settings["setup"] = ["crd.yaml"]
        exploration.command = ["operator", *CASES[name].bugs.split()]
        path = RECORDINGS / f"{name}.json.gz"
        archive.save([exploration], path)
        path.write_bytes(gzip.compress(gzip.decompress(path.read_bytes()).replace(f"{ROOT}/".encode(), b"")))
        print(name, flush=True)


if __name__ == "__main__":
    main(sys.argv[1:] or CASES)
