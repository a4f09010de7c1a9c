"""Writes the snapshot of the public Python API: ``python -m scripts.public_api``.

The API consists of what the reference documents: the names in ``__all__`` of its modules, and its other classes.
"""

from __future__ import annotations

import ast
import importlib
import inspect
import pkgutil
import re
import textwrap
from collections.abc import Iterator
from typing import Any, Final

from tests.support import ROOT

PATH: Final = ROOT / "tests/public_api.txt"
_REFERENCE: Final = ROOT / "docs/reference/python.rst"
_FUNCTIONS: Final = (ast.FunctionDef, ast.AsyncFunctionDef)


def render() -> str:
    """Return the signatures of all public functions, classes and members, without docstrings and bodies."""
    page = _REFERENCE.read_text(encoding="utf-8")
    names = re.findall(r"autoclass:: ([\w.]+)", page)
    for module in re.findall(r"automodule:: ([\w.]+)", page):
        names += [f"{module}.{name}" for name in importlib.import_module(module).__all__]
    lines = []
    for name in sorted(names):
        lines.append(name)
        lines += [f"    {declaration}" for declaration in _declarations(pkgutil.resolve_name(name))]
    return "\n".join(lines) + "\n"


def _parse(definition: Any) -> Any:
    return ast.parse(textwrap.dedent(inspect.getsource(definition))).body[0]


def _is_own(definition: object) -> bool:
    return inspect.isclass(definition) and definition.__module__.startswith("crdkit.")


def _is_public(name: str) -> bool:
    return name.endswith("__") or not name.startswith("_")


def _declarations(definition: Any) -> Iterator[str]:
    """Yield the signature of a function, or the bases of a class and the members that it has or inherits."""
    if inspect.isfunction(definition):
        yield _signature(_parse(definition))
        return
    yield f"class({', '.join(map(ast.unparse, _parse(definition).bases))})"
    for owner in filter(_is_own, definition.__mro__):
        for member in _parse(owner).body:
            if isinstance(member, _FUNCTIONS) and _is_public(member.name):
                yield _signature(member)
                yield from sorted(_attributes(member))
            elif isinstance(member, ast.AnnAssign | ast.Assign) and not ast.unparse(member).startswith("_"):
                yield ast.unparse(member)


def _signature(function: ast.FunctionDef | ast.AsyncFunctionDef) -> str:
    keyword = "async def" if isinstance(function, ast.AsyncFunctionDef) else "def"
    words = [f"@{ast.unparse(decorator)}" for decorator in function.decorator_list]
    words.append(f"{keyword} {function.name}({ast.unparse(function.args)}) -> {ast.unparse(function.returns)}")
    return " ".join(words)


def _attributes(function: ast.FunctionDef | ast.AsyncFunctionDef) -> set[str]:
    """Return the public attributes that a constructor sets."""
    if function.name != "__init__":
        return set()
    targets = [
        node for node in ast.walk(function) if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)
    ]
    return {f"self.{node.attr}" for node in targets if ast.unparse(node.value) == "self" and _is_public(node.attr)}


if __name__ == "__main__":
    PATH.write_text(render(), encoding="utf-8")
