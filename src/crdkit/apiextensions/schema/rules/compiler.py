"""Compiles one CEL rule from ``x-kubernetes-validations``, together with its messageExpression."""

import time
from dataclasses import replace
from functools import cached_property
from hashlib import blake2b
from typing import Final, NamedTuple

from crdkit.apiextensions.schema import field_paths
from crdkit.apiextensions.schema.checks.rule_sites import NO_EXISTING_RULES, ExistingRules
from crdkit.apiextensions.schema.structural import Structural
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.lru import LRUCache
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.ast import Ident, walk
from crdkit.cel.environment import Environment, Expression, environment
from crdkit.cel.errors import CompileError, ProgramError
from crdkit.cel.interpreter.planner import Program
from crdkit.cel.openapi.decl_types import DeclType, DeclTypeProvider, schema_decl_type
from crdkit.cel.types import BOOL, STRING, Type, optional_of

SELF: Final = "self"
OLD_SELF: Final = "oldSelf"

# Estimates of the memory that compiled types and rules use, for the cache.
_BYTES_PER_SCHEMA_BYTE: Final = 10
_BYTES_PER_RULE: Final = 4096
_BYTES_PER_RULE_CHARACTER: Final = 200


@record(frozen=False)
class CompiledRule:
    """The result of compiling one entry of ``x-kubernetes-validations``.

    ``expression`` is the type-checked rule, and ``program`` is its executable form. ``program`` is None if the rule
    is blank, or if it did not compile, in which case ``error`` says why. ``message_expression``, ``message`` and
    ``message_error`` are their counterparts for the entry's messageExpression.
    """

    expression: Expression | None = None
    program: Program | None = None
    error: str = ""
    uses_old_self: bool = False
    optional_old_self: bool = False
    message_expression: Expression | None = None
    message: Program | None = None
    message_error: str = ""
    field_path: FieldPath = ROOT
    max_cost: int | None = None
    """The estimated cost of one evaluation of ``expression``, once CRD validation has computed it."""


class _RuleKey(NamedTuple):
    """The cache key of a compiled rule within one schema node: its expressions and their compilation options."""

    rule: str
    rule_environment: Environment
    message: str
    message_environment: Environment | None
    optional_old_self: bool


class RuleTypes:
    """The CEL type of ``self`` derived from one schema node, with a cache of the rules compiled for that type."""

    def __init__(self, schema: JsonObject, name: str = "") -> None:
        self._schema = schema
        self._name = name
        encoded = json.encode([name, schema])
        self.digest = blake2b(encoded, digest_size=16).digest()
        self.estimated_bytes = _BYTES_PER_SCHEMA_BYTE * len(encoded)
        self.compiled: dict[_RuleKey, CompiledRule] = {}

    @cached_property
    def declared(self) -> DeclType:
        """The CEL type of ``self``, derived from its schema.

        Unless a type name was given, one like ``selfType48213`` is made up, so that rules cannot depend on it.
        """
        declared = schema_decl_type(self._schema, self._name or f"selfType{time.time_ns() % 1_000_000_000}")
        assert declared is not None
        return declared

    @cached_property
    def provider(self) -> DeclTypeProvider:
        """The lookup through which the CEL compiler finds the types and maximum sizes of the fields in ``self``."""
        return DeclTypeProvider(self.declared)

    def variables(self, *, optional: bool) -> dict[str, Type]:
        """Return the types of ``self`` and ``oldSelf``; ``optional`` is the rule's optionalOldSelf."""
        type_ = self.declared.type
        return {SELF: type_, OLD_SELF: optional_of(type_) if optional else type_}


_CACHE: Final[LRUCache[bytes, RuleTypes]] = LRUCache(8 << 20)


def types_of(schema: JsonObject) -> RuleTypes:
    """Return the CEL type information needed to compile a schema node's rules, from a cache if possible.

    Identical schemas share one result, which also caches their compiled rules. For example, a rule that is compiled
    to validate a CRD is reused to validate its custom resources.
    """
    types = RuleTypes(schema)
    return _CACHE.get(types.digest) or types


def compile_rule(
    rule: JsonObject,
    node: Structural,
    types: RuleTypes,
    kube: KubeVersion,
    existing: ExistingRules | None = NO_EXISTING_RULES,
) -> CompiledRule:
    """Compile an entry of a schema node's ``x-kubernetes-validations``. ``types`` gives the CEL type of ``self``.

    Errors are recorded in the result, not raised. The result is cached and must not be modified.

    A new expression may not use CEL functions that first appeared in the Kubernetes version ``kube``. ``existing``
    lists the expressions already stored in the CRD, which are exempt. Pass None to exempt every expression.
    """
    source, message = rule.get("rule") or "", rule.get("messageExpression") or ""
    if not source.strip():
        return CompiledRule()
    key = _RuleKey(
        source,
        environment(kube, stored=existing is None or source in existing.rules),
        message,
        environment(kube, stored=existing is None or message in existing.message_expressions) if message else None,
        bool(rule.get("optionalOldSelf")),
    )
    compiled = types.compiled.get(key)
    if compiled is None:
        compiled = types.compiled[key] = _compile(key, types)
        types.estimated_bytes += _BYTES_PER_RULE + _BYTES_PER_RULE_CHARACTER * (len(source) + len(message))
        _CACHE.put(types.digest, types, types.estimated_bytes)
    if not rule.get("fieldPath") or compiled.error or compiled.message_error:
        return compiled
    try:
        return replace(compiled, field_path=field_paths.resolve(rule["fieldPath"], node).path)
    except field_paths.InvalidFieldPath:
        return compiled  # CRD validation reports the path.


def _compile(key: _RuleKey, types: RuleTypes) -> CompiledRule:
    compiled = CompiledRule(optional_old_self=key.optional_old_self)
    variables = types.variables(optional=key.optional_old_self)
    try:
        expression = key.rule_environment.compile(key.rule, variables, types.provider)
        if expression.type != BOOL:
            return replace(compiled, error="cel expression must evaluate to a bool")
        compiled.expression = expression
        compiled.uses_old_self = OLD_SELF in key.rule and _mentions_old_self(expression)
        compiled.program = expression.program()
    except CompileError as error:
        return replace(compiled, error=f"compilation failed: {error}")
    except ProgramError as error:
        return replace(compiled, error=f"program instantiation failed: {error}")
    if key.message_environment is None:
        return compiled
    try:
        expression = key.message_environment.compile(key.message, variables, types.provider)
        if expression.type != STRING:
            return replace(compiled, message_error="messageExpression must evaluate to a string")
        return replace(compiled, message_expression=expression, message=expression.program())
    except CompileError as error:
        return replace(compiled, message_error=f"messageExpression compilation failed: {error}")
    except ProgramError as error:
        return replace(compiled, message_error=f"messageExpression instantiation failed: {error}")


def _mentions_old_self(expression: Expression) -> bool:
    """Return whether a CEL expression uses ``oldSelf``.

    As in kube-apiserver, a loop variable of that name also counts: ``self.all(oldSelf, oldSelf > 0)``.
    """
    return any(isinstance(node, Ident) and node.name.removeprefix(".") == OLD_SELF for node in walk(expression.root))
