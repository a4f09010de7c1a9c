"""Turning builds into results, with builds that need no program."""

from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import DocumentError, ProgramError
from crdkit.checkers.manifests.parse.origin import Assumption, Origin, Overlay
from crdkit.checkers.manifests.render.build import Build, CertainFailure
from crdkit.checkers.manifests.render.stages import accounting, rendering
from crdkit.checkers.manifests.render.tree import Tree
from crdkit.checkers.report.progress import NO_PROGRESS
from crdkit.checkers.report.unchecked import Reason, Unchecked
from tests.support.checkers.repository import config_map, write

TEST_DATA = Unchecked(Reason.NOT_DEPLOYED)
NO_VALUES = Unchecked(Reason.NEEDS_VALUES)


def tree_of_two_files(**options: Any) -> Tree:
    write({"a.yaml": config_map("a"), "b.yaml": config_map("b")})
    return Tree(["."], ReadOptions(**options), None, NO_PROGRESS, Path())


def build(**fields: Any) -> Build:
    return Build(file=files.locate("a.yaml"), sources=[files.locate("a.yaml")], **fields)


def test_an_object_gets_the_origin_and_the_assumption_of_its_build() -> None:
    tree = tree_of_two_files()
    origin = Origin("prod", Overlay("prod"))
    inputs = tree.read(files.locate("a.yaml"))
    (result,) = rendering.render(tree, [build(inputs=inputs, origin=origin, assumption=TEST_DATA)])
    (document,) = documents.parsed(result.inputs)
    assert (document.origin, document.assumptions) == (origin, (Assumption(TEST_DATA),))


@pytest.mark.parametrize(
    ("failure", "assumption", "reason"),
    [
        (DocumentError("a", 1), None, None),
        (DocumentError("a", 1), NO_VALUES, Reason.NEEDS_VALUES),
        (CertainFailure("a", 1), NO_VALUES, None),
        (CertainFailure("a", 1), TEST_DATA, Reason.NOT_DEPLOYED),
        (Unchecked(Reason.NEEDS_REMOTE), None, Reason.NEEDS_REMOTE),
    ],
)
def test_a_failure_is_an_error_or_else_unchecked(failure: object, assumption: object, reason: Reason | None) -> None:
    (result,) = rendering.render(tree_of_two_files(), [build(failure=failure, assumption=assumption)])
    assert [cause.reason for cause in result.unchecked] == ([reason] if reason else [])
    assert result.inputs == ([] if reason else [("a.yaml", failure)])


@pytest.mark.parametrize(("stderr", "errors"), [("invalid", 0), ("", 1)])
def test_a_comparison_tolerates_a_rejection_but_not_a_crash(stderr: str, errors: int) -> None:
    tree = tree_of_two_files(tolerates_failed_builds=True)
    (result,) = rendering.render(tree, [build(failure=ProgramError("a", 1, stderr))])
    assert len(result.inputs) == errors


@pytest.mark.parametrize(
    ("failure", "reason"), [(None, None), (DocumentError("a", 1), Unchecked(Reason.OTHER_FINDING, "rendering failed"))]
)
def test_each_file_is_used_or_has_a_reason(failure: DocumentError | None, reason: Unchecked | None) -> None:
    tree = tree_of_two_files()
    manifests = accounting.account(tree, rendering.render(tree, [build(failure=failure)]))
    assert manifests.files == {"a.yaml": reason, "b.yaml": Unchecked(Reason.NOT_DEPLOYED, "not part of any build")}
