"""Differences between Kubernetes versions are defined only in the feature table."""

import ast
import re
from pathlib import Path

import pytest

import crdkit
from crdkit.apimachinery.meta.features import SCHEME_NAMES, Feature, FirstReleases
from crdkit.apimachinery.meta.version import SUPPORTED, KubeVersion

PACKAGE = Path(crdkit.__file__).parent
VERSION_TABLES = ("apimachinery/meta/features.py", "apimachinery/meta/version.py", "apimachinery/scheme/table_files.py")
SOURCES = {
    path.relative_to(PACKAGE).as_posix(): path.read_text(encoding="utf-8")
    for path in PACKAGE.rglob("*.py")
    if path.relative_to(PACKAGE).as_posix() not in VERSION_TABLES
}
VERSION = re.compile(r"(.*[._])?kube(_version)?(\.minor)?")


def depends_on_a_release(node: ast.AST) -> bool:
    """Return whether a node names a particular release, or orders a version or compares it with a literal."""
    match node:
        case ast.Name(id=name) | ast.Attribute(attr=name):
            return name.startswith("V1_")
        case ast.Call(func=ast.Name(id="KubeVersion")):
            return True
        case ast.Compare(left=left, ops=[operator, *_], comparators=[right, *_]):
            ordering = isinstance(operator, ast.Lt | ast.LtE | ast.Gt | ast.GtE)
            literal = isinstance(operator, ast.Eq | ast.NotEq | ast.In) and isinstance(right, ast.Constant | ast.Tuple)
            return (ordering or literal) and any(VERSION.fullmatch(ast.unparse(side)) for side in (left, right))
    return False


@pytest.mark.parametrize(
    "code", ["self._kube >= X", "since <= kube", "kube.minor == 33", "f(V1_33)", "KubeVersion(1, 34)"]
)
def test_version_comparisons_are_detected(code: str) -> None:
    assert any(map(depends_on_a_release, ast.walk(ast.parse(code))))


@pytest.mark.slow
def test_no_other_module_compares_versions() -> None:
    nodes = ((name, node) for name, source in SOURCES.items() for node in ast.walk(ast.parse(source)))
    assert [f"{name}:{node.lineno}" for name, node in nodes if depends_on_a_release(node)] == []


def test_every_feature_is_used() -> None:
    assert set(Feature.__members__) - set(re.findall(r"Feature\.(\w+)", "".join(SOURCES.values()))) == set()


def test_release_has_the_features_introduced_up_to_it() -> None:
    kube = KubeVersion(1, 34)
    assert kube.has(Feature.JSON_ERROR_VALUES)
    assert not kube.previous.has(Feature.JSON_ERROR_VALUES)
    assert not kube.has(Feature.RULE_ERRORS_SHOW_VALUE)


@pytest.mark.parametrize(
    ("release", "has"), [("1.35", False), ("1.36.0", True), ("1.36.2", True), ("1.36.3", False), ("1.37.0", False)]
)
def test_a_feature_can_end_at_a_patch_release(release: str, has: bool) -> None:
    assert KubeVersion.parse(release).has(Feature.APPLY_KEEPS_EMPTY_CONTAINERS) is has


def test_a_backport_is_only_in_the_later_patches_of_its_minor_release() -> None:
    change = FirstReleases("1.33.5 1.35.2 1.36.1")
    releases = [(1, minor, patch) for minor in range(32, 38) for patch in (0, 2, 5)]
    assert list(filter(change.is_in, releases)) == [
        *((1, 33, 5), (1, 35, 2), (1, 35, 5), (1, 36, 2), (1, 36, 5)),
        *((1, 37, 0), (1, 37, 2), (1, 37, 5)),
    ]


def test_every_release_has_scheme_names() -> None:
    assert list(SCHEME_NAMES) == [(kube.major, kube.minor) for kube in SUPPORTED]
