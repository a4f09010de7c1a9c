"""Saving and loading traces."""

from __future__ import annotations

import gzip
from dataclasses import replace
from pathlib import Path

import pytest

from crdkit.apimachinery.meta.paths import SPEC, Key
from crdkit.explore.traces import archive
from crdkit.explore.traces.trace import Failure
from tests.support.explore.builders import config, edit, evaluator, fault, kite, repeated


def test_an_exploration_is_loaded_as_it_was_saved(tmp_path: Path) -> None:
    exploration = evaluator([kite()], given=['"a"']).exploration
    exploration.traces += [
        edit([kite()], [kite()], [kite()], failure=Failure("denied", 403), output=repeated("no")),
        fault([config("1")], deleted=[config("1")], changes=[]),
    ]
    exploration.plan = [trace.history for trace in exploration.traces[1:]]
    archive.save([exploration], tmp_path / "traces")
    assert archive.load(tmp_path / "traces") == [exploration]


def test_the_steps_of_a_path_keep_their_types(tmp_path: Path) -> None:
    path = SPEC.join(["a.b", Key("c"), 0, "0", Key("0")])
    exploration = evaluator([kite()]).exploration
    exploration.plan = [replace(edit([], [], []).history, path=path)]
    archive.save([exploration], tmp_path / "traces")
    (loaded,) = archive.load(tmp_path / "traces")[0].plan
    assert [(type(step), step) for step in loaded.path] == [(type(step), step) for step in path]


@pytest.mark.parametrize(
    "data",
    [
        b"",
        b"not compressed",
        gzip.compress(b"{}", mtime=0)[:-5],
        gzip.compress(b"[]", mtime=0),
        gzip.compress(b'{"format": "other"}', mtime=0),
        gzip.compress(b'{"format": "crdkit explore traces, version 1", "exploration": {"file": "a"}}', mtime=0),
    ],
)
def test_another_file_is_rejected(tmp_path: Path, data: bytes) -> None:
    (tmp_path / "traces").write_bytes(data)
    with pytest.raises(ValueError, match="expected a file from --save"):
        archive.load(tmp_path / "traces")
