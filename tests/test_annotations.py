"""Modules stay usable by programs that read their annotations, and by other interpreters."""

import ast

import pytest

from scripts.support import ROOT

SOURCE = ROOT / "src" / "crdkit"


def test_module_with_names_only_for_type_checking_keeps_its_annotations_as_text():
    # Otherwise `inspect.signature` raises NameError, and pytest and mocks call it.
    texts = {path: path.read_text() for path in SOURCE.rglob("*.py")}
    modules = [path for path, text in texts.items() if "\nif TYPE_CHECKING:" in text]
    assert modules
    assert [path for path in modules if "\nfrom __future__ import annotations\n" not in texts[path]] == []


@pytest.mark.parametrize("name", ["isolation/python_site/sitecustomize.py", "testing/envtest/kind/pytest_plugin.py"])
def test_module_that_the_programs_of_users_import_has_the_syntax_of_an_old_python(name):
    assert ast.parse((SOURCE / name).read_text(), feature_version=(3, 8)).body
