"""Where traces are saved, and who can read them."""

import os
from pathlib import Path

import pytest

from crdkit.testing.traces import files, reading

SECTION = [b'{"type":"section"}\n']


@pytest.mark.skipif(os.name != "posix", reason="needs file modes")
def test_only_the_owner_can_read_a_trace_and_its_logs(tmp_path: Path) -> None:
    files.append(tmp_path / "trace", SECTION)
    directory = files.log_directory(tmp_path / "trace")
    assert files.save_logs(directory, {"a.log": b"a"}) == []
    assert files.log_location(directory, {"a.log": b"a"}) == [f"Log: {tmp_path}/trace.logs/a.log"]
    assert {path.stat().st_mode & 0o777 for path in tmp_path.rglob("*") if path.is_file()} == {0o600}


def test_only_an_earlier_trace_is_replaced(tmp_path: Path) -> None:
    trace = tmp_path / "trace"
    files.append(trace, SECTION)
    files.save_logs(files.log_directory(trace) / "test", {"a.log": b"a"})
    files.replace(trace)
    assert (list(tmp_path.iterdir()), reading.read(trace)) == ([trace], [])
    trace.write_text("kind: Pod")
    with pytest.raises(ValueError, match="crdkit did not create it"):
        files.check(trace)
    with pytest.raises(FileExistsError):
        files.append(trace, SECTION)
    assert trace.read_text() == "kind: Pod"


def test_only_the_logs_that_crdkit_has_saved_are_deleted_or_replaced(tmp_path: Path) -> None:
    directory = files.log_directory(tmp_path / "trace")
    files.save_logs(directory, {"a.log": b"a"})
    (directory / "mine.log").write_text("mine")
    assert "did not create it" in files.save_logs(directory, {"mine.log": b"b"})[0]
    files.remove_logs(tmp_path / "trace")
    assert {path.name: path.read_text() for path in directory.iterdir()} == {"mine.log": "mine"}


@pytest.mark.skipif(os.name != "posix", reason="needs links")
@pytest.mark.parametrize("link", ["trace.logs", "trace.logs/test"])
def test_no_log_is_deleted_or_written_through_a_link(link: str, tmp_path: Path) -> None:
    elsewhere = files.log_directory(tmp_path / "other")
    files.save_logs(elsewhere, {"a.log": b"other"})
    (tmp_path / link).parent.mkdir(exist_ok=True)
    (tmp_path / link).symlink_to(elsewhere)
    files.replace(tmp_path / "trace")
    assert "is a link" in files.save_logs(tmp_path / link, {"a.log": b"a"})[0]
    assert (elsewhere / "a.log").read_text() == "other"


def test_full_file_takes_no_more_sections(tmp_path: Path) -> None:
    files.append(tmp_path / "trace", SECTION, limit=50)
    with pytest.raises(OSError, match="it has reached"):
        files.append(tmp_path / "trace", SECTION, limit=50)
    assert len(reading.read(tmp_path / "trace")) == 1


def test_cache_keeps_the_latest_runs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(files, "default_cache_directory", lambda: tmp_path)
    paths = [files.default_path(1e9 + number, 1) for number in range(files.KEPT_RUNS + 2)]
    for path in paths:
        files.append(path, SECTION)
    assert sorted((tmp_path / "traces").iterdir()) == paths[2:]


def test_cache_keeps_all_servers_of_a_recent_suite(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(files, "default_cache_directory", lambda: tmp_path)
    paths = [files.default_path(1e9 + number, 1, of_tests=True) for number in range(files.KEPT_RUNS + 5)]
    files.append(paths[0], SECTION)
    os.utime(paths[0], (1e9, 1e9))
    for path in paths[1:]:
        files.append(path, SECTION)
    long_run = files.default_path(1e9, 1)
    files.append(long_run, SECTION)
    assert sorted((tmp_path / "traces").iterdir()) == [long_run, *paths[1:]]


def test_a_user_who_discards_the_trace_gets_no_advice() -> None:
    assert files.location(files.NOWHERE) == f"Trace: written to {files.NOWHERE}"
