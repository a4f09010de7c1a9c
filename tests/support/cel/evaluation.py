"""Helpers that compile and evaluate expressions, by default for the default Kubernetes version."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.cel.environment import Expression, environment
from crdkit.cel.errors import CelError, CompileError, EvaluationError
from crdkit.cel.openapi.adapters import value_adapter
from crdkit.cel.openapi.decl_types import DeclTypeProvider, schema_decl_type
from crdkit.cel.types import Type
from crdkit.cel.values import Value


def compiled(expression: str, kube: KubeVersion = DEFAULT, **variables: Type) -> Expression:
    return environment(kube).compile(expression, variables)


def evaluated(expression: str) -> Value:
    return compiled(expression).program().evaluate({})[0]


def cost(expression: str) -> int:
    return compiled(expression).program().evaluate({})[1]


def failure(expression: str) -> tuple[str, int]:
    """Return the error message and the cost of an evaluation that must fail."""
    with pytest.raises(EvaluationError) as failed:
        compiled(expression).program().evaluate({})
    return str(failed.value), failed.value.cost


def compile_errors(expression: str, kube: KubeVersion = DEFAULT, **variables: Type) -> str:
    """Return the report of a compilation that must fail."""
    with pytest.raises(CompileError) as raised:
        compiled(expression, kube, **variables)
    return str(raised.value)


def first_message(expression: str, **variables: Type) -> str:
    """Return the first compile error without its location."""
    return compile_errors(expression, **variables).split("\n")[0].split(": ", 2)[2]


class Rule:
    """An expression whose ``self`` is described by a schema."""

    def __init__(self, schema: JsonObject, expression: str, kube: KubeVersion = DEFAULT) -> None:
        decl_type = schema_decl_type(schema, "Item")
        assert decl_type is not None
        self.provider = DeclTypeProvider(decl_type)
        self.adapt = value_adapter(schema, kube)
        self.expression = environment(kube).compile(expression, {"self": decl_type.type}, self.provider)

    def evaluate(self, raw: Any) -> tuple[Value, int]:
        return self.expression.program().evaluate({"self": self.adapt(raw)})

    def value(self, raw: Any) -> Value:
        return self.evaluate(raw)[0]

    def failure(self, raw: Any) -> str:
        with pytest.raises(CelError) as failed:
            self.evaluate(raw)
        return str(failed.value)

    def estimate(self) -> tuple[int, int]:
        low, high = self.expression.estimate(self.provider)
        return low, high
