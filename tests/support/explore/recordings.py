"""Keeps the results of real runs as test data, and reports on such results without running an operator."""

import gzip
import pickle
from pathlib import Path
from unittest import mock

from click.testing import Result

from crdkit.explore.transcripts.transcript import Exploration
from crdkit.explore.verdicts.evaluator import Evaluator
from scripts.support import ROOT
from tests.support.cli.commands import crdkit

RECORDINGS = ROOT / "tests/explore/recordings"


def load(name: str, directory: Path = RECORDINGS) -> Exploration:
    return pickle.loads(gzip.decompress((directory / f"{name}.gz").read_bytes()))


def save(exploration: Exploration, name: str, directory: Path = RECORDINGS) -> None:
    (directory / f"{name}.gz").write_bytes(gzip.compress(pickle.dumps(exploration, protocol=5), mtime=0))


def report_on(exploration: Exploration, *options: str) -> Result:
    """Run ``crdkit explore`` as if its runs had these results."""

    def explore(_given: object, ignore: list[str], disabled: frozenset[str], _baseline: object) -> Evaluator:
        return Evaluator(exploration, ignore, disabled)

    with mock.patch("crdkit.cli.exploration.explore", explore), mock.patch("crdkit.cli.reporting.require_unix"):
        return crdkit("explore", *options)
