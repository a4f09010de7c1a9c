"""The table of built-in types and its generator."""

import gzip
import json
import re
import subprocess
import sys
from pathlib import Path

import pytest

from crdkit.apimachinery.meta.version import DEFAULT, V1_33
from crdkit.apimachinery.scheme.kinds import known_kinds
from crdkit.apimachinery.scheme.table_files import DATA_DIRECTORY, has_reached, parse_entries
from crdkit.apimachinery.scheme.types import find_type_name, get_type, json_fields
from tests.support.apimachinery.samples import VERSIONS

ROOT = Path(__file__).parents[3]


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


def generate(*options):
    command = [sys.executable, ROOT / "scripts/generate_type_table.py", *options]
    return subprocess.run(command, capture_output=True, text=True, check=False)


@pytest.mark.slow
def test_generated_tables_are_up_to_date(tmp_path):
    assert generate("--output", tmp_path).stderr == ""
    generated = {path.relative_to(tmp_path): path.read_text() for path in tmp_path.rglob("*.txt")}
    paths = (
        DATA_DIRECTORY / "feature_gates.txt",
        DATA_DIRECTORY / "lacking_resources.txt",
        *(DATA_DIRECTORY / "types").iterdir(),
    )
    assert generated == {path.relative_to(DATA_DIRECTORY): path.read_text() for path in paths}


@pytest.mark.slow
def test_generator_fails_if_a_version_is_missing(tmp_path):
    result = generate("--input", tmp_path, "--output", tmp_path)
    assert result.returncode == 1
    assert "1.33.json.gz is missing" in result.stderr
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("kube", VERSIONS, ids=str)
def test_resources_agree_with_the_kubernetes_sources(kube):
    """resources.txt is not generated. It must have every stable kind, and no kind that the release has removed."""
    types = json.loads(gzip.decompress((ROOT / f"scripts/data/{kube}.json.gz").read_bytes()))["types"]
    headings = {name: parse_entries(rows[0], kube)[0][0].options for name, rows in types.items()}
    listed = {kind.type_name: kind for kind in known_kinds(kube)}
    stable = {name for name, options in headings.items() if "scope" in options and re.search(r"\.v\d\.", name)}
    assert stable - listed.keys() == {"policy.v1.Eviction"}
    for name, kind in listed.items():
        assert (headings[name].get("scope", "Namespaced") == "Namespaced") == kind.namespaced, name
        assert not has_reached(kube, headings[name].get("removed", "2.0")), name
