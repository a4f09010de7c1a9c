"""Validates the CEL expressions that select devices.

See https://kubernetes.io/docs/reference/kubernetes-api/workload-resources/resource-claim-v1/.
"""

from collections.abc import Iterator, Sequence
from functools import cache
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apiserver.resources.builtin.rules import Scope
from crdkit.cel.ast import Ident, Node
from crdkit.cel.costs import Interval
from crdkit.cel.declarations import Library
from crdkit.cel.environment import Environment
from crdkit.cel.errors import CompileError, ProgramError
from crdkit.cel.libraries import libraries, semver
from crdkit.cel.libraries.quantity import QUANTITY
from crdkit.cel.macros import Macro, MacroError, NodeFactory
from crdkit.cel.types import BOOL, DYN, STRING, Type, map_of, object_type

_MAX_BYTES: Final = 10 * 1024
_MAX_COST: Final = 1_000_000
_DEVICE: Final = object_type("kubernetes.DRADevice")
_FIELDS: Final = {
    "driver": STRING,
    "attributes": map_of(STRING, map_of(STRING, DYN)),
    "capacity": map_of(STRING, map_of(STRING, QUANTITY)),
}


class _Device:
    """Gives the CEL type checker the fields of ``device``, and the cost estimator their sizes."""

    def __init__(self, kube: KubeVersion) -> None:
        self._fields = _FIELDS | (
            {"allowMultipleAllocations": BOOL} if is_enabled("DRAConsumableCapacity", kube) else {}
        )

    def find_type(self, name: str) -> Type | None:
        return _DEVICE if name == _DEVICE.name else None

    def find_field(self, type_name: str, field: str) -> Type | None:
        return self._fields.get(field) if type_name == _DEVICE.name else None

    def size_of(self, path: tuple[str, ...]) -> Interval | None:
        match path:
            case ("device", "driver") | ("device", _, "@keys"):
                return Interval(0, 63)
            case ("device", _) | ("device", _, _) | ("device", _, _, "@keys"):
                return Interval(0, 32)
            case ("device", "attributes", _, _):
                return Interval(0, 64)
        return None


def _bind(factory: NodeFactory, target: Node, arguments: Sequence[Node]) -> Node:
    """Expand ``cel.bind(name, value, result)``."""
    if not (isinstance(target, Ident) and target.name == "cel"):
        return factory.member("bind", target, *arguments)
    if not isinstance(name := arguments[0], Ident):
        raise MacroError(name, "cel.bind() variable names must be simple identifiers")
    return factory.bind(name.name, *arguments[1:])


@cache
def _environment(kube: KubeVersion) -> Environment:
    bindings = Library("cel.lib.ext.cel.bindings")
    bindings.macros.append(Macro("bind", 3, True, _bind))
    return Environment(list(dict.fromkeys((*libraries(kube.previous, kube), semver.LIBRARY, bindings))), kube)


def validate_expression(source: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate that a device selector compiles, returns a boolean and is within the cost limit."""
    if len(source.encode()) > _MAX_BYTES:
        yield errors.too_long(path, _MAX_BYTES, scope.kube)
        return
    device = _Device(scope.kube)
    try:
        expression = _environment(scope.kube).compile(source, {"device": _DEVICE}, device)
        if expression.type not in (BOOL, DYN):
            yield errors.invalid(path, source, f"must evaluate to bool or the unknown type, not {expression.type}")
            return
        expression.program()
    except CompileError as error:
        yield errors.invalid(path, source, f"compilation failed: {error}")
    except ProgramError as error:
        yield errors.internal(path, f"program instantiation failed: {error}")
    else:
        if expression.estimate(device).high > _MAX_COST:
            yield errors.forbidden(path, "too complex, exceeds cost limit")
