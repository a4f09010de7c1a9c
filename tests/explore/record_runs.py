"""Records the runs that the tests of verdicts evaluate: ``python -m tests.explore.record_runs [CASE...]``."""

import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from scripts.support import ROOT
from tests.support.explore import recordings
from tests.support.explore.kites import CASES, record


def record_again(name: str) -> None:
    """Replace the recording of a case, without the paths on this machine."""
    with tempfile.TemporaryDirectory() as directory:
        exploration = record(CASES[name], Path(directory))
    exploration.paths = ["scenario.yaml"]
    exploration.options = []
    exploration.command = ["operator", *CASES[name].bugs.split()]
    for transcript in exploration.transcripts:
        transcript.recordings = []
        for step in (*transcript.steps, *transcript.fresh):
            step.output = [line._replace(text=line.text.replace(f"{ROOT}/", "")) for line in step.output]
    recordings.save(exploration, name)
    print(name, flush=True)


if __name__ == "__main__":
    with ThreadPoolExecutor(2) as pool:
        list(pool.map(record_again, sys.argv[1:] or CASES))
