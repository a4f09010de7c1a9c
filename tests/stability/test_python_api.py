"""The public Python API exports every type that it mentions, and is imported on first use."""

import dataclasses
import inspect
import subprocess
import sys
import typing
from collections.abc import Iterator
from typing import Any

import pytest

import crdkit
import crdkit.testing
from crdkit.apimachinery.meta.paths import Key
from scripts import public_api


def annotations_of(definition: Any) -> Iterator[Any]:
    """Yield the types of a function's parameters and result, or those of a class's public attributes and methods."""
    names = {name.rpartition(".")[2]: value for name, value in public_api.exported().items()}
    hints = typing.get_type_hints(definition, localns=names)
    yield from (hint for name, hint in hints.items() if not name.startswith("_"))
    for name, member in inspect.getmembers(definition) if inspect.isclass(definition) else ():
        function = getattr(member, "fget", None) or getattr(member, "func", member)
        is_public = not name.startswith("_") or (definition, name) == (crdkit.testing.Server, "__init__")
        if is_public and inspect.isfunction(function) and function.__module__.startswith("crdkit."):
            yield from annotations_of(function)


def classes_in(annotation: Any, aliases: tuple[Any, ...] = ()) -> Iterator[type]:
    if isinstance(annotation, typing.TypeAliasType) and annotation not in aliases:
        yield from classes_in(annotation.__value__, (*aliases, annotation))
    if inspect.isclass(annotation):
        yield annotation
    for argument in annotation if isinstance(annotation, list) else typing.get_args(annotation):
        yield from classes_in(argument, aliases)


@pytest.mark.parametrize("name", public_api.exported())
def test_every_type_in_a_public_member_is_exported(name: str) -> None:
    exported = public_api.exported()
    used = {found for annotation in annotations_of(exported[name]) for found in classes_in(annotation)}
    internal = {found for found in used - set(exported.values()) if found.__module__.startswith("crdkit.")}
    assert internal <= {Key}  # A user sees a Key as the str that it is.


def test_field_is_text_and_path_is_a_field_path_in_every_result() -> None:
    hints = [
        typing.get_type_hints(value) for value in public_api.exported().values() if dataclasses.is_dataclass(value)
    ]
    assert {hint["field"] for hint in hints if "field" in hint} == {str}
    assert {hint["path"] for hint in hints if "path" in hint} == {crdkit.FieldPath}


def test_public_names_are_listed() -> None:
    assert set(crdkit.__all__) <= set(dir(crdkit))


def test_unknown_name_raises_attribute_error() -> None:
    with pytest.raises(AttributeError, match="module 'crdkit' has no attribute 'Server'"):
        _ = crdkit.Server


@pytest.mark.slow
def test_import_loads_no_subpackages() -> None:
    code = "import sys, crdkit; print([name for name in sys.modules if name.startswith('crdkit.')])"
    assert (
        subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout.strip() == "[]"
    )
