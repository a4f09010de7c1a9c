"""What users have stored keeps opening, and a newer format is rejected with nothing changed."""

import asyncio
import json
import re
import sqlite3
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from crdkit.apiserver.storage.etcd.driver import EtcdDriver
from crdkit.apiserver.storage.sqlite import SqliteDriver
from crdkit.apiserver.storage.types import ABSENT, Revision
from crdkit.checkers.report import baseline
from crdkit.testing.traces import reading
from scripts.support.etcd import Etcd
from scripts.support.server_process import get, server_process
from tests.support.cli.commands import crdkit
from tests.support.programs import needs_etcd

STORED = Path(__file__).parent / "stored"
BASELINES = sorted((Path(__file__).parent / "baselines").iterdir())


def load(sample: str, database: Path, *, version: int = 0) -> Path:
    database.parent.mkdir(exist_ok=True)
    with closing(sqlite3.connect(database, isolation_level=None)) as connection:
        connection.executescript((STORED / f"{sample}.sql").read_text(encoding="utf-8"))
        if version:
            connection.execute(f"PRAGMA user_version = {version}")
    return database


def json_lines(name: str) -> list[Any]:
    return [json.loads(line) for line in (STORED / name).read_bytes().splitlines()]


def assert_serves(sample: str, directory: Path, *options: str, has_same_revisions: bool = True) -> None:
    """Check that a server responds with each object as the one that wrote the sample did."""
    with server_process(directory, "--http", "--no-controllers", *options) as server:
        for path, expected in json.loads((STORED / f"{sample}.responses.json").read_bytes()).items():
            actual = json.loads(get(server, path)[1])
            if not has_same_revisions:
                del actual["metadata"]["resourceVersion"], expected["metadata"]["resourceVersion"]
            assert actual == expected
        assert get(server, "/apis/example.com/v1/namespaces/sample/kites/gone")[0] == 404


async def write_to_etcd(etcd: Etcd, root: str, pairs: dict[str, str]) -> None:
    driver = await EtcdDriver.open(etcd.settings(root=root, compacts=False))
    for key, value in pairs.items():
        await driver.put(key, value.encode(), expected=ABSENT)
    await driver.close()


async def read_directory(directory: Path) -> dict[str, str]:
    driver = await SqliteDriver.open(directory / "store")
    entries = (await driver.read("")).entries
    await driver.close()
    return {entry.key: entry.value.decode() for entry in entries}


@pytest.mark.parametrize("sample", ["sqlite-1", "sqlite-2"])
async def test_sqlite_store_has_every_object_at_every_revision(sample: str, tmp_path: Path) -> None:
    with closing(sqlite3.connect(load(sample, tmp_path / "state.db"))) as connection:
        rows = connection.execute("SELECT revision, key, deleted, value FROM entries ORDER BY revision").fetchall()
        (compacted,) = connection.execute("SELECT revision FROM compaction").fetchone()
    driver = await SqliteDriver.open(tmp_path)
    assert await driver.revision() == rows[-1][0] > compacted
    for at in range(compacted, rows[-1][0] + 1):
        latest = {key: (value, revision, deleted) for revision, key, deleted, value in rows if revision <= at}
        found = {one.key: (one.value, one.revision, 0) for one in (await driver.read("", at=Revision(at))).entries}
        assert found == {key: row for key, row in latest.items() if not row[2]}
    await driver.close()


@pytest.mark.slow
@pytest.mark.parametrize("sample", ["sqlite-1", "sqlite-2"])
def test_sqlite_store_is_served_and_backed_up(sample: str, tmp_path: Path) -> None:
    load(sample, tmp_path / "store/state.db")
    assert crdkit("storage", "backup", tmp_path / "backup", "--data-dir", tmp_path).exit_code == 0
    assert crdkit("storage", "restore", tmp_path / "backup", "--data-dir", tmp_path / "copy").exit_code == 0
    assert asyncio.run(read_directory(tmp_path / "copy")) == asyncio.run(read_directory(tmp_path))
    assert_serves(sample, tmp_path)


@pytest.mark.safety
def test_backup_is_restored(tmp_path: Path) -> None:
    backup = load("etcd-2.backup", tmp_path / "backup")
    content = backup.read_bytes()
    assert crdkit("storage", "restore", backup, "--data-dir", tmp_path).exit_code == 0
    assert asyncio.run(read_directory(tmp_path)) == {pair["key"]: pair["value"] for pair in json_lines("etcd-2.jsonl")}
    assert backup.read_bytes() == content
    assert_serves("etcd-2", tmp_path)


@needs_etcd
def test_etcd_store_is_served_and_backed_up(etcd: Etcd, tmp_path: Path) -> None:
    pairs = {pair["key"]: pair["value"] for pair in json_lines("etcd-2.jsonl")}
    asyncio.run(write_to_etcd(etcd, "/registry", pairs))
    option = f"--etcd-endpoints={etcd.endpoint}"
    assert crdkit("storage", "backup", tmp_path / "backup", option).exit_code == 0
    assert crdkit("storage", "restore", tmp_path / "backup", "--data-dir", tmp_path / "copy").exit_code == 0
    assert asyncio.run(read_directory(tmp_path / "copy")) == pairs
    assert_serves("etcd-2", tmp_path, option, has_same_revisions=False)


def test_trace_has_every_field_of_every_line() -> None:
    _, start, *lines, end = json_lines("trace-1.jsonl")
    (section,) = reading.read(STORED / "trace-1.jsonl")
    assert (end["type"], section.is_complete) == ("end", True)
    for written, found in zip([start, *lines], [section, *section.lines], strict=True):
        del written["type"]
        assert {key: getattr(found, re.sub("([A-Z])", r"_\1", key).lower()) for key in written} == written


@pytest.mark.parametrize("path", BASELINES, ids=lambda path: path.stem)
def test_baseline_without_a_version_is_read_and_can_be_replaced(path: Path) -> None:
    keys = ("object", "severity", "rule", "field", "message")
    written = [tuple(entry.get(key, "") for key in keys) for entry in json.loads(path.read_bytes())["findings"]]
    found = baseline.Baseline(path.read_bytes()).entries
    assert found == [tuple(value.replace("[0]", "[]") for value in entry) for entry in written]
    baseline.check_replaceable(path)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("newer", "command"),
    [
        ("store/state.db", "serve --http --port=0"),
        ("store/state.db", "storage backup backup"),
        ("store/state.db", "storage restore backup --replace"),
        ("store/state.db", "storage repair"),
        ("backup", "storage restore backup --replace"),
        ("backup", "storage backup backup"),
    ],
)
@pytest.mark.parametrize("sample", ["sqlite-2", "etcd-2.backup"])  # A restored store has no write-ahead log yet.
def test_newer_database_is_rejected(
    newer: str, command: str, sample: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    samples = {"store/state.db": sample, "backup": "etcd-2.backup"}
    files = [load(dump, tmp_path / name, version=3 if name == newer else 0) for name, dump in samples.items()]
    before = [file.read_bytes() for file in files]
    result = crdkit(*command.split(), "--data-dir", tmp_path)
    assert result.exit_code == 1
    assert f"{Path(newer)} has format 3: this crdkit reads up to 2, use a newer one" in result.stderr
    assert [file.read_bytes() for file in files] == before


@needs_etcd
def test_newer_etcd_store_is_rejected(etcd: Etcd, tmp_path: Path) -> None:
    async def revision() -> int:
        driver = await EtcdDriver.open(etcd.settings(compacts=False))
        newest = await driver.revision()
        await driver.close()
        return newest

    asyncio.run(write_to_etcd(etcd, "/newer", {"/registry/crdkit/format": "3"}))
    before, backup = asyncio.run(revision()), load("etcd-2.backup", tmp_path / "backup")
    for command in (
        ("serve", "--http", "--port=0", "--data-dir", tmp_path),
        ("storage", "backup", backup),
        ("storage", "restore", backup, "--replace"),
    ):
        result = crdkit(*command, f"--etcd-endpoints={etcd.endpoint}", "--etcd-prefix=/newer")
        assert result.exit_code == 1
        assert "under /newer has format 3: this crdkit reads up to 2, use a newer one" in result.stderr
    assert asyncio.run(revision()) == before


def test_newer_trace_is_rejected(tmp_path: Path) -> None:
    (tmp_path / "trace").write_bytes((STORED / "trace-1.jsonl").read_bytes().replace(b'"version":1', b'"version":2', 1))
    with pytest.raises(reading.InvalidTrace, match="reads only traces of version 1"):
        reading.read(tmp_path / "trace")


@pytest.mark.slow
@pytest.mark.parametrize("option", ["--baseline", "--write-baseline"])
def test_newer_baseline_is_rejected(option: str, tmp_path: Path) -> None:
    content = baseline.encode([]).replace(b'"version": 1', b'"version": 2')
    (tmp_path / "known").write_bytes(content)
    result = crdkit("validate", STORED.parent / "inputs/old.yaml", option, tmp_path / "known")
    assert result.exit_code == 2
    assert "the baseline has version 2: this crdkit reads up to 1, use a newer one" in result.stderr
    assert (tmp_path / "known").read_bytes() == content
