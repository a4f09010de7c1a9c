"""The table of built-in types and its generator."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from crdkit.meta.version import DEFAULT, V1_33
from crdkit.scheme.table_files import DATA_DIRECTORY
from crdkit.scheme.types import find_type_name, get_type, json_fields
from tests.scheme.samples import VERSIONS

ROOT = Path(__file__).parents[2]
FACTS = ROOT.parent / "shared" / "kinds"


def test_fields_and_types_exist_only_in_their_versions():
    assert [kube.minor for kube in VERSIONS if "workloadRef" in json_fields("core.v1.PodSpec", kube)] == [35]
    with pytest.raises(KeyError):
        get_type("meta.v1.ShardInfo", V1_33)


def test_nested_embedded_structs_are_flattened():
    fields = json_fields("admissionregistration.v1.NamedRuleWithOperations", DEFAULT)
    assert list(fields) == ["resourceNames", "operations", "apiGroups", "apiVersions", "resources", "scope"]
    assert fields["scope"].embedded_in == ("RuleWithOperations", "Rule")


def test_fields_have_strategic_merge_metadata():
    volumes = json_fields("core.v1.PodSpec", DEFAULT)["volumes"]
    assert (volumes.patch_strategies, volumes.patch_merge_key) == (("merge", "retainKeys"), "name")
    assert volumes.element_type == "core.v1.Volume"


@pytest.mark.parametrize(
    ("api_version", "kind", "expected"),
    [
        ("apps/v1", "Deployment", "apps.v1.Deployment"),
        ("example.com/v1", "DeleteOptions", "meta.v1.DeleteOptions"),
        ("apps.example.com/v1", "Deployment", None),
        ("v1", "PodSpec", None),
        ("v1", "#", None),
        ("../..", "/resources.v1", None),
        ("", "", None),
    ],
)
def test_find_type_name(api_version, kind, expected):
    assert find_type_name(api_version, kind, DEFAULT) == expected


@pytest.mark.skipif(not FACTS.is_dir(), reason="the generator's input is not part of the repository")
def test_generated_tables_are_up_to_date(tmp_path):
    subprocess.run([sys.executable, ROOT / "scripts/generate_type_table.py", FACTS, "--output", tmp_path], check=True)
    for path in (DATA_DIRECTORY / "resources.txt", *(DATA_DIRECTORY / "types").iterdir()):
        assert (tmp_path / path.relative_to(DATA_DIRECTORY)).read_text() == path.read_text()
