"""The variables and types available to admission expressions, and their compiler.

See https://kubernetes.io/docs/reference/access-authn-authz/validating-admission-policy/#validation-expression.
"""

import functools
import hashlib
from collections.abc import Container, Mapping, Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apimachinery.meta.offload import BudgetExceeded, has_event_loop
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.admission.cel import mutation_types
from crdkit.cel.ast import walk
from crdkit.cel.declarations import Library
from crdkit.cel.environment import Environment, environment
from crdkit.cel.errors import CompileError, ProgramError
from crdkit.cel.interpreter.planner import Program
from crdkit.cel.libraries import libraries
from crdkit.cel.libraries.authorization import AUTHORIZER, RESOURCE_CHECK
from crdkit.cel.openapi.decl_types import DeclType, DeclTypeProvider
from crdkit.cel.types import BOOL, DYN, INT, NULL, STRING, TIMESTAMP, Kind, Type, list_of, map_of, object_type
from crdkit.cel.values import Value

_KIND: Final = object_type("kubernetes.GroupVersionKind")
_RESOURCE: Final = object_type("kubernetes.GroupVersionResource")
_USER: Final = object_type("kubernetes.UserInfo")
_REQUEST: Final = object_type("kubernetes.AdmissionRequest")
_NAMESPACE: Final = object_type("kubernetes.Namespace")
_METADATA: Final = object_type("kubernetes.NamespaceMetadata")
_SPEC: Final = object_type("kubernetes.NamespaceSpec")
_STATUS: Final = object_type("kubernetes.NamespaceStatus")
_CONDITION: Final = object_type("kubernetes.NamespaceCondition")
_VARIABLES: Final = object_type("kubernetes.variables")
_STRINGS: Final = list_of(STRING)
_FIELDS: Final[Mapping[str, Mapping[str, Type]]] = {
    _KIND.name: {"group": STRING, "version": STRING, "kind": STRING},
    _RESOURCE.name: {"group": STRING, "version": STRING, "resource": STRING},
    _USER.name: {"username": STRING, "uid": STRING, "groups": _STRINGS, "extra": map_of(STRING, _STRINGS)},
    _REQUEST.name: {
        "kind": _KIND,
        "resource": _RESOURCE,
        "subResource": STRING,
        "requestKind": _KIND,
        "requestResource": _RESOURCE,
        "requestSubResource": STRING,
        "name": STRING,
        "namespace": STRING,
        "operation": STRING,
        "userInfo": _USER,
        "dryRun": BOOL,
        "options": DYN,
    },
    _NAMESPACE.name: {"metadata": _METADATA, "spec": _SPEC, "status": _STATUS},
    _METADATA.name: {
        "name": STRING,
        "generateName": STRING,
        "namespace": STRING,
        "labels": map_of(STRING, STRING),
        "annotations": map_of(STRING, STRING),
        "UID": STRING,
        "creationTimestamp": TIMESTAMP,
        "deletionGracePeriodSeconds": INT,
        "deletionTimestamp": TIMESTAMP,
        "generation": INT,
        "resourceVersion": STRING,
        "finalizers": _STRINGS,
    },
    _SPEC.name: {"finalizers": _STRINGS},
    _STATUS.name: {"conditions": list_of(_CONDITION), "phase": STRING},
    _CONDITION.name: {
        "status": STRING,
        "type": STRING,
        "lastTransitionTime": TIMESTAMP,
        "message": STRING,
        "reason": STRING,
    },
}
_PATCH_FIELDS: Final[Mapping[str, Type]] = {"op": STRING, "from": STRING, "path": STRING, "value": DYN}
_ESCAPES: Final = str.maketrans({"/": "~1", "~": "~0"})

_BYTES_PER_EXPRESSION: Final = 4096
_BYTES_PER_CHARACTER: Final = 200
_BYTES_PER_NODE: Final = 700
"""Estimates of the memory that a compiled expression takes."""
_PATTERN_FUNCTIONS: Final = ("matches", "find")
"""Expressions that may call these are not cached, because a short pattern can take megabytes once it is compiled."""
_MAX_INLINE_LOOKUPS: Final = 500
"""The number of cached expressions that can be looked up in a few milliseconds."""

_JSON_PATCH: Final = Library("kubernetes.jsonpatch")


@_JSON_PATCH.function("jsonpatch.escapeKey", (STRING,), STRING)
def escape_key(key: str) -> str:
    """Escape a key for use in a JSON Pointer: ``jsonpatch.escapeKey('a/b') == 'a~1b'``."""
    return key.translate(_ESCAPES)


@record
class CompiledExpression:
    """The result of compiling an expression: a program and its result type, or else an error message."""

    source: str
    program: Program | None = None
    type: Type = DYN
    error: str = ""
    nodes: int = 0
    """The size of the syntax tree. Macros can make it far larger than the source."""


class _Key(NamedTuple):
    """Everything on which the result of compiling an expression depends, unless schemas have been declared."""

    source: str
    results: tuple[Type, ...]
    environment: Environment
    declared_names: tuple[str, ...]
    variables_digest: bytes
    mutating: bool


_compiled: Final[LRUCache[_Key, CompiledExpression]] = LRUCache(8 << 20)
"""Recently compiled expressions. Test suites create the same policies again for each test."""


def _add_to_cache(key: _Key, compiled: CompiledExpression) -> None:
    if any(name in key.source for name in _PATTERN_FUNCTIONS):
        return
    characters = len(key.source) + len(str(compiled.type))  # Each variable can double the size of a type.
    size = _BYTES_PER_EXPRESSION + _BYTES_PER_CHARACTER * characters + _BYTES_PER_NODE * compiled.nodes
    _compiled.put(key, compiled, size + len(compiled.error))


class Compiler:
    """Compiles the CEL expressions of one admission policy or webhook.

    ``has_params`` and ``has_variables`` say whether the expressions may refer to ``params`` and ``variables``.

    ``stored`` holds the source of the expressions already saved in the cluster; None means that all are saved. Only
    saved expressions may use CEL libraries added in the current release, so that rollbacks stay possible.

    Compiling can take seconds, so on an event loop the methods raise `BudgetExceeded` unless the expressions are few
    and cached. That does not apply after `declare`, which turns the cache off.
    """

    def __init__(
        self,
        kube: KubeVersion,
        *,
        has_params: bool = False,
        has_variables: bool = False,
        stored: Container[str] | None = None,
    ) -> None:
        self._kube, self._stored = kube, stored
        self._declarations = {"object": DYN, "oldObject": DYN, "namespaceObject": _NAMESPACE, "request": _REQUEST}
        if has_params:
            self._declarations["params"] = DYN
        if has_variables:
            self._declarations["variables"] = _VARIABLES
        self.variables: dict[str, CompiledExpression] = {}
        self._variables_digest = b""
        self._schemas: list[DeclTypeProvider] = []
        self._uses_cache = True
        self._lookups = 0

    def declare(self, types: Mapping[str, DeclType | None]) -> None:
        """Give variables such as ``object`` the type of a schema instead of ``dyn``, for type checking."""
        self._uses_cache = False
        for name, decl_type in types.items():
            if decl_type is not None:
                self._declarations[name] = decl_type.type
                self._schemas.append(DeclTypeProvider(decl_type))

    def type_errors(self, source: str) -> str:
        """Return the compiler's report about an expression of any result type, or "" if there are no errors."""
        declarations = self._declarations | {"authorizer": AUTHORIZER}
        try:
            environment(self._kube, stored=True).compile(
                source, declarations, _TypeProvider(self.variables, self._schemas)
            )
        except CompileError as error:
            return str(error)
        return ""

    def add_variable(self, name: str, source: str) -> CompiledExpression:
        """Compile an item of a policy's ``spec.variables``, and let later expressions use it as ``variables.<name>``.

        The name is declared even if ``source`` does not compile.
        """
        variable = self.variables[name] = self._compile(source, ())
        # Keys that list all earlier variables would take quadratic time and memory. Environments are never freed.
        declaration = ascii((self._variables_digest, name, source, id(self._environment(source))))
        self._variables_digest = hashlib.sha256(declaration.encode()).digest()
        return variable

    def condition(self, source: str) -> CompiledExpression:
        """Compile a CEL expression that must return a boolean: an item of ``matchConditions`` or ``validations``."""
        return self._compile(source, (BOOL,))

    def message(self, source: str) -> CompiledExpression:
        """Compile a validation's ``messageExpression``, which must return a string and cannot use ``authorizer``."""
        return self._compile(source, (STRING,), authorizer=False)

    def audit_annotation(self, source: str) -> CompiledExpression:
        """Compile the valueExpression of an audit annotation."""
        return self._compile(source, (STRING, NULL))

    def mutation(self, source: str, patch_type: str) -> CompiledExpression:
        """Compile a mutation whose patchType is ApplyConfiguration or JSONPatch."""
        result = list_of(mutation_types.JSON_PATCH) if patch_type == "JSONPatch" else mutation_types.OBJECT
        return self._compile(source, (result,), mutating=True)

    def _environment(self, source: str, *, mutating: bool = False) -> Environment:
        stored = self._stored is None or source in self._stored
        return _mutation_environment(self._kube, stored=stored) if mutating else environment(self._kube, stored=stored)

    def _compile(
        self, source: str, results: tuple[Type, ...], *, authorizer: bool = True, mutating: bool = False
    ) -> CompiledExpression:
        env = self._environment(source, mutating=mutating)
        declarations = dict(self._declarations)
        if authorizer:
            declarations |= {"authorizer": AUTHORIZER, "authorizer.requestResource": RESOURCE_CHECK}
        key = _Key(source, results, env, tuple(declarations), self._variables_digest, mutating)
        if not self._uses_cache:
            return self._compile_anew(key, declarations)
        compiled = _compiled.get(key)
        self._lookups += 1
        if has_event_loop() and (compiled is None or self._lookups > _MAX_INLINE_LOOKUPS):
            raise BudgetExceeded
        if compiled is None:
            compiled = self._compile_anew(key, declarations)
            _add_to_cache(key, compiled)
        return compiled

    def _compile_anew(self, key: _Key, declarations: Mapping[str, Type]) -> CompiledExpression:
        source, variables = key.source, self.variables
        provider = _MutationTypeProvider(variables) if key.mutating else _TypeProvider(variables, self._schemas)
        try:
            expression = key.environment.compile(source, declarations, provider)
            if key.results and expression.type not in key.results:
                return CompiledExpression(source, error=_result_type_error(expression.type, key.results))
            nodes = sum(1 for _ in walk(expression.root))
            return CompiledExpression(source, expression.program(), expression.type, nodes=nodes)
        except CompileError as error:
            return CompiledExpression(source, error=f"compilation failed: {error}")
        except ProgramError as error:
            return CompiledExpression(source, error=f"program instantiation failed: {error}")


@functools.cache
def _mutation_environment(kube: KubeVersion, *, stored: bool) -> Environment:
    compatibility_version = kube if stored else kube.previous
    return Environment([*libraries(compatibility_version, kube), _JSON_PATCH], kube)


def _result_type_error(actual: Type, expected: Sequence[Type]) -> str:
    names = [_format_type(type_) for type_ in expected]
    choice = names[0] if len(names) == 1 else f"one of [{' '.join(names)}]"
    return f"must evaluate to {choice} but got {_format_type(actual)}"


def _format_type(type_: Type) -> str:
    """Format a CEL type, such as ``list(string)``, for the error about an expression with the wrong result type."""
    if not type_.parameters:
        return type_.name
    return f"{type_.name}({', '.join(map(_format_type, type_.parameters))})"


def _variable_type(type_: Type) -> Type:
    """Return the CEL type that ``variables.<name>`` has, given the type of the expression that defines it.

    Only scalars, lists and maps keep their type. Anything else becomes ``dyn``, which is checked at run time.
    """
    if type_.kind is Kind.LIST or type_.kind is Kind.MAP:
        return Type(type_.kind, type_.name, tuple(map(_variable_type, type_.parameters)))
    return DYN if type_.kind in (Kind.OBJECT, Kind.OPAQUE, Kind.WRAPPER, Kind.TYPE, Kind.PARAMETER) else type_


class _TypeProvider:
    """Tells the CEL type checker which fields ``request``, ``namespaceObject`` and ``variables`` have."""

    def __init__(self, variables: Mapping[str, CompiledExpression], schemas: Sequence[DeclTypeProvider] = ()) -> None:
        self._variables, self._schemas = variables, schemas

    def find_type(self, name: str) -> Type | None:
        if name in _FIELDS or name == _VARIABLES.name:
            return object_type(name)
        return next(filter(None, (schema.find_type(name) for schema in self._schemas)), None)

    def find_field(self, type_name: str, field: str) -> Type | None:
        if type_name == _VARIABLES.name:
            return _variable_type(self._variables[field].type) if field in self._variables else None
        if type_name in _FIELDS:
            return _FIELDS[type_name].get(field)
        return next(filter(None, (schema.find_field(type_name, field) for schema in self._schemas)), None)


class _MutationTypeProvider(_TypeProvider):
    """Extends the types known to CEL with ``Object{...}`` and ``JSONPatch{...}``, which mutating policies build."""

    def find_type(self, name: str) -> Type | None:
        if name == mutation_types.JSON_PATCH.name or _is_object(name):
            return object_type(name)
        return super().find_type(name)

    def find_field(self, type_name: str, field: str) -> Type | None:
        if _is_object(type_name):
            return DYN
        if type_name == mutation_types.JSON_PATCH.name:
            return _PATCH_FIELDS.get(field, DYN)
        return super().find_field(type_name, field)

    @staticmethod  # A cached program keeps this function, and must not keep the policy's variables with it.
    def make(type_name: str, fields: Mapping[str, Value]) -> Value:
        return mutation_types.construct(type_name, fields)


def _is_object(name: str) -> bool:
    return name.partition(".")[0] == mutation_types.OBJECT.name
