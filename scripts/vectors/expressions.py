"""Evaluates test vectors and compares the results with kube-apiserver's."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from crdkit.apimachinery.meta.version import V1_33, KubeVersion
from crdkit.cel.environment import Environment, Expression, environment
from crdkit.cel.errors import CelError, CompileError, ProgramError
from crdkit.cel.openapi.adapters import Adapter, value_adapter, with_resource_fields
from crdkit.cel.openapi.decl_types import DeclTypeProvider, schema_decl_type
from crdkit.cel.types import Type, TypeProvider, optional_of
from crdkit.cel.values import NONE, Optional, Value
from scripts.vectors.rules import rule_differences
from scripts.vectors.tagged import parse_type, tag, untag

Result = dict[str, Any]
_NAME = "selfType0"


def load(path: Path) -> Iterator[Result]:
    """Yield the vectors of a file, resolving references to shared schemas and values."""
    shared = json.loads((path.parent / "shared.json").read_text(encoding="utf-8"))
    for line in path.read_text(encoding="utf-8").split("\n"):
        if line:
            vector = json.loads(line)
            for part in ("schema", "self", "oldSelf"):
                if (name := vector.pop(f"{part}Ref", None)) is not None:
                    vector[part] = shared[name]
            yield vector


def expected_result(vector: Result, kube: KubeVersion) -> Result:
    """Return the recorded result for a Kubernetes version."""
    outcome: Result = vector["want"]
    return vector.get("1.33", outcome) if kube == V1_33 else outcome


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


def inputs_for(vector: Result, kube: KubeVersion) -> Inputs:
    """Return the inputs that a vector specifies."""
    variables: dict[str, Type] = {}
    bindings: dict[str, Value] = {}
    declarations = None
    if (schema := vector.get("schema")) is not None:
        root = bool(vector.get("isRoot"))
        declared = schema_decl_type(schema, _NAME, resource=root)
        assert declared is not None
        declarations = DeclTypeProvider(declared)
        read = value_adapter(with_resource_fields(schema) if root else schema, kube)
        _bind_self(vector, declared.type, read, variables, bindings)
    for name, inputs in vector.get("vars", {}).items():
        variables[name] = parse_type(inputs["type"])
        if "value" in inputs:
            bindings[name] = untag(inputs["value"])
    return Inputs(variables, bindings, declarations)


def _bind_self(
    vector: Result, type_: Type, read: Adapter, variables: dict[str, Type], bindings: dict[str, Value]
) -> None:
    optional = bool(vector.get("optionalOldSelf"))
    variables["self"] = type_
    variables["oldSelf"] = optional_of(type_) if optional else type_
    if "self" in vector:
        bindings["self"] = _read(read, vector["self"])
    has_old = vector.get("hasOldSelf", "oldSelf" in vector)
    if optional:
        bindings["oldSelf"] = Optional(_read(read, vector["oldSelf"])) if has_old else NONE
    elif has_old:
        bindings["oldSelf"] = _read(read, vector["oldSelf"])


def _read(read: Adapter, raw: Any) -> Value:
    try:
        return read(raw)
    except CelError as error:
        return error


def outcome(vector: Result, kube: KubeVersion) -> Result:
    """Compile, estimate and evaluate the expression of a vector."""
    inputs = inputs_for(vector, kube)
    compiled = _compile(environment(kube), vector["expr"], inputs)
    if isinstance(compiled, str):
        return {"compileError": compiled}
    low, high = compiled.estimate(inputs.declarations)
    result: Result = {"type": str(compiled.type), "est": {"min": low, "max": high}}
    return result if vector.get("hasSelf") is False else result | _evaluate(compiled, inputs)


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


def rule_value(vector: Result, kube: KubeVersion) -> Result:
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


def differences(vector: Result, kube: KubeVersion) -> dict[str, tuple[Any, Any]]:
    """Return the expected and actual value of each part of the result that differs."""
    want = expected_result(vector, kube)
    if vector["mode"] == "expr":
        return _differing(want, outcome(vector, kube))
    found = rule_differences(vector, want, kube)
    if vector["mode"] == "rule" and want.keys() & {"value", "error"}:
        found |= _differing(
            {name: want[name] for name in ("value", "error", "cost") if name in want}, rule_value(vector, kube)
        )
    return found


def _differing(want: Result, got: Result) -> dict[str, tuple[Any, Any]]:
    names = want.keys() | got.keys()
    if "costVaries" in want:
        names -= {"cost", "costVaries"}
    if "panic" in want:
        # kube-apiserver panics on these; any result is acceptable.
        names -= {"panic", "programError", "value", "error", "cost"}
    return {name: (want.get(name), got.get(name)) for name in sorted(names) if want.get(name) != got.get(name)}
