"""The CEL environment of a Kubernetes version: the functions it offers, and compiling expressions against them."""

import functools
from collections.abc import Iterable, Mapping
from typing import Final

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.ast import Node, free_identifiers
from crdkit.cel.checker.checker import Checked, Declarations, check
from crdkit.cel.checker.cost_estimator import SizeHints, estimate
from crdkit.cel.checker.validators import check_literals
from crdkit.cel.costs import Interval
from crdkit.cel.declarations import Function, Library
from crdkit.cel.errors import CompileError, TooComplex
from crdkit.cel.interpreter.planner import Program, plan
from crdkit.cel.libraries import libraries
from crdkit.cel.macros import Macro
from crdkit.cel.parser.parser import parse
from crdkit.cel.source import NO_LOCATION, Issue
from crdkit.cel.stdlib import arithmetic, comparisons, containers, conversions, logic, optionals, strings, time
from crdkit.cel.types import DYN, NULL, PRIMITIVES, TYPE, Kind, NoTypes, Type, TypeProvider, list_of, map_of

_TYPE_NAMES: Final = {
    **{type_.name: type_ for type_ in (*PRIMITIVES.values(), NULL, TYPE)},
    "list": list_of(DYN),
    "map": map_of(DYN, DYN),
}


@record
class Expression:
    """A parsed and type-checked expression."""

    checked: Checked
    functions: Mapping[str, Function]
    kube: KubeVersion

    @property
    def type(self) -> Type:
        """The type of the expression's result."""
        return self.checked.type(self.checked.root)

    @property
    def root(self) -> Node:
        """The root of the checked syntax tree."""
        return self.checked.root

    @property
    def variables(self) -> frozenset[str]:
        """The names of the variables that the expression references."""
        return frozenset(
            ident.name.removeprefix(".")
            for ident in free_identifiers(self.root)
            if self.checked.type(ident).kind is not Kind.TYPE
        )

    def estimate(self, sizes: SizeHints | None = None) -> Interval:
        """Estimate the minimum and maximum CEL cost of evaluating the expression.

        ``sizes`` supplies the maximum lengths of the strings, lists and maps that it reads, usually from a schema.
        """
        return estimate(self.checked, self.functions, sizes, self.kube)

    def program(self) -> Program:
        """Prepare the expression for evaluation.

        Raises `ProgramError` if a constant part fails, as ``int('x')`` does.
        """
        return plan(self.checked, self.functions, self.kube)


class Environment:
    """Compiles CEL expressions that may use the standard functions and those of the given ``libraries``.

    ``kube`` is the server's version, which decides the details of the language and of its costs.
    """

    def __init__(self, libraries: Iterable[Library], kube: KubeVersion) -> None:
        self._kube = kube
        self._functions: dict[str, Function] = {}
        self._macros: dict[tuple[str, int, bool], Macro] = {}
        self._types: dict[str, Type] = dict(_TYPE_NAMES)
        standard = (logic, comparisons, arithmetic, containers, conversions, strings, time, optionals)
        for library in (*(module.LIBRARY for module in standard), *libraries):
            self._add(library)

    def _add(self, library: Library) -> None:
        for name, function in library.functions.items():
            known = self._functions.get(name)
            self._functions[name] = function if known is None else known.merged(function)
        self._macros |= {macro.key: macro for macro in library.macros}
        self._types |= {type_.name: type_ for type_ in library.types}

    def compile(self, source: str, variables: Mapping[str, Type], provider: TypeProvider | None = None) -> Expression:
        """Parse and type-check a CEL expression. Raises `CompileError`.

        ``variables`` gives the type of each variable, and ``provider`` the fields of the object types among them.
        """
        parsed = parse(source, self._macros, quoted_field_names=self._kube.has(Feature.CEL_QUOTED_FIELD_NAMES))
        declarations = Declarations(
            self._functions, self._types, variables, provider or NoTypes(), self._macros, self._kube
        )
        try:
            checked = check(parsed, declarations)
            issues = checked.issues or check_literals(checked, self._functions)
        except TooComplex, RecursionError:
            issues = [Issue(NO_LOCATION, "the types in the expression are too complex")]
        if issues:
            raise CompileError(parsed.source.report(issues))
        return Expression(checked, self._functions, self._kube)


@functools.cache
def environment(version: KubeVersion, *, stored: bool = False) -> Environment:
    """Return a CEL compiler with the function libraries that a Kubernetes version offers.

    New expressions may use only libraries that the previous version had, so that a cluster can be rolled back. Set
    ``stored`` for expressions that are already in the cluster, which may use all of them.
    """
    known = version if stored else version.previous
    return _environment(tuple(libraries(known, version)), version)


@functools.cache
def _environment(libraries: tuple[Library, ...], version: KubeVersion) -> Environment:
    """Return a CEL compiler. New and stored expressions share it if they can, and are then compiled only once."""
    return Environment(libraries, version)
