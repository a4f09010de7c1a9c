"""Finding the objects that Flux objects refer to."""

from pathlib import Path

import pytest

from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.renderers.flux import sources
from crdkit.checkers.manifests.tree import Tree
from crdkit.checkers.report.progress import NO_PROGRESS
from tests.support.checkers.repository import config_map, write


@pytest.mark.parametrize("checkout", ["shop", "templates", "templates/shop"])
def test_only_the_templates_inside_a_checkout_are_left_out(checkout: str, monkeypatch: pytest.MonkeyPatch) -> None:
    Path(checkout).mkdir(parents=True)
    monkeypatch.chdir(checkout)
    write({"vars.yaml": config_map("a"), "chart/templates/vars.yaml": config_map("a")})
    tree = Tree(["."], ReadOptions(), None, NO_PROGRESS, Path())
    assert [document.file for document in sources.written(tree).named("ConfigMap", "a")] == ["vars.yaml"]
