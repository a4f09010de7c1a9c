"""Evaluates test vectors and compares the results with kube-apiserver's."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from crdkit.apiextensions.schema import structural
from crdkit.apiextensions.schema.rules.cel_schema import to_cel_schema
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.environment import Environment, Expression, environment
from crdkit.cel.errors import CelError, CompileError, ProgramError
from crdkit.cel.openapi.adapters import Adapter, value_adapter, with_resource_fields
from crdkit.cel.openapi.decl_types import DeclTypeProvider, schema_decl_type
from crdkit.cel.types import Type, TypeProvider, optional_of
from crdkit.cel.values import NONE, Optional, Value
from scripts.vectors.files import Result, Vector
from scripts.vectors.rules import rule_differences
from scripts.vectors.tagged import tag

_NAME = "selfType0"


@dataclass(frozen=True, slots=True)
class Inputs:
    """The variables, activation and type provider of an expression."""

    variables: Mapping[str, Type]
    bindings: Mapping[str, Value]
    declarations: DeclTypeProvider | None

    @property
    def provider(self) -> TypeProvider | None:
        """The provider of object types."""
        return self.declarations


def inputs_for(vector: Vector, kube: KubeVersion) -> Inputs:
    """Return the inputs that a vector specifies."""
    variables: dict[str, Type] = {}
    bindings: dict[str, Value] = {}
    declarations = None
    if (schema := vector.get("schema")) is not None:
        root = bool(vector.get("isRoot"))
        declared = schema_decl_type(to_cel_schema(structural.build(schema), kube), _NAME, resource=root)
        assert declared is not None
        declarations = DeclTypeProvider(declared)
        read = value_adapter(with_resource_fields(schema) if root else schema, kube)
        _bind_self(vector, declared.type, read, variables, bindings)
    return Inputs(variables, bindings, declarations)


def _bind_self(
    vector: Vector, type_: Type, read: Adapter, variables: dict[str, Type], bindings: dict[str, Value]
) -> None:
    optional = bool(vector.get("optionalOldSelf"))
    variables["self"] = type_
    variables["oldSelf"] = optional_of(type_) if optional else type_
    if "self" in vector:
        bindings["self"] = _read(read, vector["self"])
    has_old = "oldSelf" in vector
    if optional:
        bindings["oldSelf"] = Optional(_read(read, vector["oldSelf"])) if has_old else NONE
    elif has_old:
        bindings["oldSelf"] = _read(read, vector["oldSelf"])


def _read(read: Adapter, raw: Any) -> Value:
    try:
        return read(raw)
    except CelError as error:
        return error


def outcome(vector: Vector, kube: KubeVersion) -> Result:
    """Compile, estimate and evaluate the expression of a vector."""
    inputs = inputs_for(vector, kube)
    compiled = _compile(environment(kube), vector["expr"], inputs)
    if isinstance(compiled, str):
        return {"compileError": compiled}
    low, high = compiled.estimate(inputs.declarations)
    result: Result = {"type": str(compiled.type), "est": {"min": low, "max": high}}
    return result | _evaluate(compiled, inputs)


def _compile(env: Environment, text: str, inputs: Inputs) -> Expression | str:
    try:
        return env.compile(text, inputs.variables, inputs.provider)
    except CompileError as error:
        return str(error)


def _evaluate(compiled: Expression, inputs: Inputs) -> Result:
    try:
        program = compiled.program()
    except ProgramError as error:
        return {"programError": str(error)}
    try:
        value, cost = program.evaluate(inputs.bindings)
    except CelError as error:
        return {"error": str(error), "cost": error.cost}
    return {"value": tag(value), "cost": cost}


def rule_value(vector: Vector, kube: KubeVersion) -> Result:
    """Return the value and cost of a vector's rule, or an empty result if it is not evaluated."""
    inputs = inputs_for(vector, kube)
    compiled = (
        _compile(environment(kube), vector["rule"], inputs) if "self" in vector and vector["rule"].strip() else ""
    )
    if isinstance(compiled, str):
        return {}
    evaluated = _evaluate(compiled, inputs)
    if evaluated.get("value", {}).get("t") == "bool":
        evaluated["value"] = evaluated["value"]["v"]
    return evaluated


def differences(vector: Vector, want: Result, kube: KubeVersion) -> dict[str, tuple[Any, Any]]:
    """Return the expected and actual value of each part of the result that differs."""
    if vector["mode"] == "expr":
        found = _differing(want, outcome(vector, kube))
    else:
        found = rule_differences(vector, want, kube)
    if vector["mode"] == "rule" and want.keys() & {"value", "error"}:
        found |= _differing(
            {name: want[name] for name in ("value", "error", "cost") if name in want}, rule_value(vector, kube)
        )
    return {name: pair for name, pair in found.items() if not name.endswith("Varies") and f"{name}Varies" not in want}


def _differing(want: Result, got: Result) -> dict[str, tuple[Any, Any]]:
    names = want.keys() | got.keys()
    if "panic" in want:
        # kube-apiserver panics on these; any result is acceptable.
        names -= {"panic", "programError", "value", "error", "cost"}
    return {name: (want.get(name), got.get(name)) for name in sorted(names) if want.get(name) != got.get(name)}
