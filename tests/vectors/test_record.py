"""Recording the vectors of one Kubernetes version must keep the results of the others."""

from pathlib import Path

import pytest

from scripts.vectors import files, record

VERSIONS = ["1.33", "1.36", "1.37"]


@pytest.mark.parametrize("kube", ["1.33", "1.35", "1.37", "1.38"])
def test_only_the_recorded_version_changes(tmp_path: Path, kube: str) -> None:
    path = tmp_path / "topic.jsonl"
    vectors = [{"id": "old", "want": {"cost": 2}, "1.33": {"cost": 1}}, {"id": "added"}]
    results = [{"cost": 3}, {"cost": 4}]
    files.write(path, vectors)

    nearest_cost = 1 if kube < "1.36" else 2
    assert record.save(path, results, kube, VERSIONS) == [f"--- old: cost was {nearest_cost}, now 3", "--- added: new"]
    for before, after, result in zip(vectors, files.read(path), results, strict=True):
        expected = {version: files.expected_result(before, version) for version in VERSIONS} | {kube: result}
        assert {version: files.expected_result(after, version) for version in expected} == expected

    content = path.read_bytes()
    assert record.save(path, results, kube, sorted({*VERSIONS, kube})) == []
    assert path.read_bytes() == content
