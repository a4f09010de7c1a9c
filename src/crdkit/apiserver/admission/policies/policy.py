"""The parts shared by validating and mutating admission policies."""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from contextlib import suppress

from crdkit.apimachinery.meta.offload import BudgetExceeded, run_in_thread
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import StatusError, forbidden
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.admission.attributes import Attributes
from crdkit.apiserver.admission.cel.compilation import CompiledExpression, Compiler
from crdkit.apiserver.admission.cel.match_conditions import MatchConditions
from crdkit.apiserver.admission.matching import match_resources
from crdkit.apiserver.admission.namespaces import Namespaces


class Policy(ABC):
    """The base class of validating and mutating admission policies. Call `compile` before evaluating a policy."""

    variables: Mapping[str, CompiledExpression]
    conditions: MatchConditions

    def __init__(self, obj: JsonObject, kube: KubeVersion) -> None:
        self.name: str = obj["metadata"]["name"]
        self.spec: JsonObject = obj["spec"]
        self.ignores_failures: bool = self.spec["failurePolicy"] == "Ignore"
        self._kube = kube
        self._compilation: asyncio.Task[None] | None = None
        self._is_compiled = False

    async def compile(self) -> None:
        """Compile the policy's expressions once for all requests, in a worker thread unless they are cached."""
        if self._is_compiled:
            return
        if self._compilation is None:
            with suppress(BudgetExceeded):
                self._compile()
                return
            self._compilation = asyncio.create_task(run_in_thread(self._compile))
        await asyncio.shield(self._compilation)

    def _compile(self) -> None:
        compiler = Compiler(self._kube, has_params=self.spec.get("paramKind") is not None, has_variables=True)
        for variable in self.spec.get("variables") or ():
            compiler.add_variable(variable["name"], variable["expression"])
        self.variables = compiler.variables
        self.conditions = MatchConditions(self.spec, compiler)
        self._compile_body(compiler)
        self._is_compiled = True

    @abstractmethod
    def _compile_body(self, compiler: Compiler) -> None:
        """Compile the expressions that are specific to this kind of policy."""


@record
class Binding:
    """A ValidatingAdmissionPolicyBinding or MutatingAdmissionPolicyBinding."""

    name: str
    spec: JsonObject

    def matches(self, attributes: Attributes, namespaces: Namespaces) -> bool:
        """Return whether a request matches the binding's matchResources. A binding without them matches everything.

        Raises `StatusError` (404) if the namespace selector needs a namespace that does not exist.
        """
        criteria = self.spec.get("matchResources")
        return criteria is None or match_resources(criteria, attributes, namespaces) is not None


def denial_error(attributes: Attributes, reason: str, messages: Sequence[str]) -> StatusError:
    """Build the 403 error for a request denied by admission policies, listing ``messages`` in ``details.causes``."""
    obj = attributes.obj
    name = attributes.name or string_at(obj, "metadata", "name") or string_at(obj, "metadata", "generateName")
    error = forbidden(attributes.group_resource, name or "Unknown", messages[0])
    error.status["reason"] = reason
    error.status["details"]["causes"] = [{"message": message} for message in messages]
    return error
