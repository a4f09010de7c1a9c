"""Generated spellings of a manifest are read as kubectl reads them."""

import json
import re
import subprocess
from collections import defaultdict
from pathlib import Path
from typing import Any

from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Document
from scripts.dry_run.spellings import spellings
from tests.support.programs import needs_kubectl

pytestmark = needs_kubectl


def read_by_kubectl(directory: Path) -> dict[str, list[Any] | None]:
    """Return the objects in each file of a directory by the file's stem, or None if kubectl rejects the file."""
    command = ["kubectl", "patch", "--local", "--filename", str(directory), "--type=merge", "--patch={}", "-o=json"]
    result = subprocess.run(command, capture_output=True, check=False, encoding="utf-8", errors="replace")
    objects = defaultdict(list)
    for text in re.findall(r"(?ms)^\{\n.*?^\}\n", result.stdout):
        value = json.loads(text, parse_int=lambda digits: int(digits) if int(digits) < 2**63 else float(digits))
        objects[value["metadata"]["name"]].append(value)
    rejected = set(re.findall(r"(spelling-\d+)\.yaml", result.stderr))
    return {path.stem: None if path.stem in rejected else objects[path.stem] for path in directory.glob("*.yaml")}


def read_by_crdkit(path: Path) -> list[Any] | None:
    """Return the objects in a file, or None if it has an error, which includes metadata of the wrong type."""
    found = list(documents.scan_bytes(path.read_bytes(), path.name))
    values = [item.value for item in found if isinstance(item, Document)]
    is_valid = len(values) == len(found) and all(
        "kind" in value and all(isinstance(name, str | None) for name in value["metadata"].get("finalizers") or ())
        for value in values
    )
    return values if is_valid else None


def test_values_and_verdicts_are_those_of_kubectl(tmp_path: Path) -> None:
    for number, content in enumerate(spellings(seed=1, count=1000)):
        (tmp_path / f"spelling-{number}.yaml").write_bytes(content)
    expected = read_by_kubectl(tmp_path)
    assert 300 < sum(map(bool, expected.values())) < 900
    assert {path.stem: read_by_crdkit(path) for path in tmp_path.glob("*.yaml")} == expected
