"""Find every call to the `re` module in a package, with its patterns and the way they are matched."""

import ast
import importlib
import inspect
import re
import sys
from collections import defaultdict
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple
from unittest import mock

SINGLE_MATCH = {"match", "fullmatch", "search"}
"""Methods that stop at the first match. Every other use is tested with findall, which tries all positions."""
FUNCTIONS = SINGLE_MATCH | {"compile", "findall", "finditer", "split", "sub", "subn"}


class Site(NamedTuple):
    location: str
    patterns: set[re.Pattern[Any]]
    methods: set[str]


def discover(package: Path) -> list[Site]:
    """Import a package for the first time and return its call sites, including those that importing does not run."""
    sys.path.insert(0, str(package.parent))
    compiled = defaultdict(set)
    original = re.compile

    def record(*args: Any, **kwargs: Any) -> re.Pattern[Any]:
        caller = sys._getframe(1)  # noqa: SLF001 (a documented function)
        pattern = original(*args, **kwargs)
        compiled[caller.f_globals["__name__"], caller.f_lineno].add(pattern)
        return pattern

    sources = {
        ".".join(path.relative_to(package.parent).with_suffix("").parts).removesuffix(".__init__"): source
        for path in sorted(package.rglob("*.py"))
        if re.search(r"\b(import|from) re\b", source := path.read_text(encoding="utf-8"))
    }
    with mock.patch("re.compile", record):
        namespaces = {name: vars(importlib.import_module(name)) for name in sources}

    sites = []
    for name, source in sources.items():
        assert not re.search(r"from re import|import re as", source), f"{name}: use `import re`"
        parents = {child: node for node in ast.walk(ast.parse(source)) for child in ast.iter_child_nodes(node)}
        for node in parents:
            match node:
                case ast.Call(func=ast.Attribute(value=ast.Name(id="re"), attr=function)) if function in FUNCTIONS:
                    patterns = _evaluate(node, function, namespaces[name]) or compiled[name, node.lineno]
                    uses = _uses(node, parents) if function == "compile" else {function}
                    methods = {use if use in SINGLE_MATCH else "findall" for use in uses}
                    sites.append(Site(f"{name}:{node.lineno}", patterns, methods))
    return sites


def _evaluate(call: ast.Call, function: str, namespace: dict[str, Any]) -> set[re.Pattern[Any]]:
    """Compile the pattern of a call, unless it depends on local variables."""
    keywords = {keyword.arg: keyword.value for keyword in call.keywords}
    arguments = inspect.signature(getattr(re, function)).bind(*call.args, **keywords).arguments
    sources = [ast.unparse(arguments[name]) for name in ("pattern", "flags") if name in arguments]
    with suppress(NameError):
        return {re.compile(*(eval(source, {**namespace, "re": re}) for source in sources))}
    return set()


def _uses(node: ast.AST, parents: dict[ast.AST, ast.AST]) -> set[str]:
    """Return the methods called on a pattern. One that is passed elsewhere may be used in any way."""
    match parents[node]:
        case ast.Attribute(attr=method):
            return {method}
        case ast.Assign(targets=[ast.Name(id=name)]) | ast.AnnAssign(target=ast.Name(id=name)):
            loads = [n for n in parents if isinstance(n, ast.Name) and n.id == name and isinstance(n.ctx, ast.Load)]
            if loads:
                return set().union(*(_uses(load, parents) for load in loads))
    return {"fullmatch", "findall"}
