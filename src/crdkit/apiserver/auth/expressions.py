"""Compiles and evaluates the CEL expressions in the configuration of authentication and authorization."""

from collections.abc import Iterator, Mapping
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.ast import Call, Ident, Literal, Select, walk
from crdkit.cel.environment import environment
from crdkit.cel.errors import CelError, CompileError, ProgramError
from crdkit.cel.limits import PER_CALL_LIMIT
from crdkit.cel.types import BOOL, STRING, Kind, Type, list_of, map_of, object_type
from crdkit.cel.values import Value

_STRINGS: Final = list_of(STRING)
_USER: Final = object_type("kubernetes.UserInfo")
_REQUEST: Final = object_type("kubernetes.SubjectAccessReviewSpec")
_RESOURCE: Final = object_type("kubernetes.ResourceAttributes")
_PATH: Final = object_type("kubernetes.NonResourceAttributes")
_FIELD_SELECTOR: Final = object_type("kubernetes.FieldSelectorAttributes")
_LABEL_SELECTOR: Final = object_type("kubernetes.LabelSelectorAttributes")
_REQUIREMENT: Final = object_type("kubernetes.SelectorRequirement")
_IDENTITY: Final = {"uid": STRING, "groups": _STRINGS, "extra": map_of(STRING, _STRINGS)}
_SELECTOR: Final = {"rawSelector": STRING, "requirements": list_of(_REQUIREMENT)}
_FIELDS: Final[Mapping[str, Mapping[str, Type]]] = {
    _USER.name: {"username": STRING, **_IDENTITY},
    _REQUEST.name: {"user": STRING, "resourceAttributes": _RESOURCE, "nonResourceAttributes": _PATH, **_IDENTITY},
    _RESOURCE.name: {
        **dict.fromkeys(("namespace", "verb", "group", "version", "resource", "subresource", "name"), STRING),
        "fieldSelector": _FIELD_SELECTOR,
        "labelSelector": _LABEL_SELECTOR,
    },
    _PATH.name: {"path": STRING, "verb": STRING},
    _FIELD_SELECTOR.name: _SELECTOR,
    _LABEL_SELECTOR.name: _SELECTOR,
    _REQUIREMENT.name: {"key": STRING, "operator": STRING, "values": _STRINGS},
}
_ANY: Final = Type(Kind.DYN, "any")
"""Acts as ``dyn``, except that a list literal cannot mix the two."""
_VARIABLES: Final = {"claims": map_of(STRING, _ANY), "user": _USER, "request": _REQUEST}


class ExpressionFailed(Exception):
    """The evaluation of an expression has failed. The message matches kube-apiserver's."""


class Expression:
    """A compiled expression that reads one variable: ``claims``, ``user`` or ``request``.

    The constructor raises `ValueError` if it does not compile, or if it is a ``condition`` of another type than bool.
    """

    def __init__(self, source: str, variable: str, kube: KubeVersion, *, condition: bool = False) -> None:
        self.source, self._variable = source, variable
        try:
            self._checked = environment(kube, stored=True).compile(source, {variable: _VARIABLES[variable]}, _Types())
            self._program = self._checked.program()
        except (CompileError, ProgramError) as error:
            raise ValueError(f"compilation failed: {error}") from error
        if condition and self._checked.type != BOOL:
            raise ValueError("must evaluate to bool")

    def evaluate(self, value: Value) -> Value:
        """Return the result for a value of the variable. Raises `ExpressionFailed`."""
        try:
            return self._program.evaluate({self._variable: value}, PER_CALL_LIMIT)[0]
        except CelError as error:
            raise ExpressionFailed(f"expression '{self.source}' resulted in error: {error}") from error

    def selects(self, field: str) -> bool:
        """Return whether the expression has ``VARIABLE.field`` or ``VARIABLE.?field``."""
        for node in walk(self._checked.root):
            match node:
                case Select(operand=Ident(name=name), field=selected) if (name, selected) == (self._variable, field):
                    return True
                case Call(function="_?._", arguments=[Ident(name=name), Literal(value=selected)]):
                    if (name, selected) == (self._variable, field):
                        return True
        return False


def validate_expression(
    source: str, variable: str, path: FieldPath, kube: KubeVersion, *, condition: bool = False
) -> Iterator[FieldError]:
    """Yield the error of an `Expression` at a path, if it is empty or invalid."""
    if not source.strip():
        yield errors.required(path)
        return
    try:
        Expression(source, variable, kube, condition=condition)
    except ValueError as error:
        yield errors.invalid(path, source, str(error))


class _Types:
    """Gives the type checker the fields of ``user`` and ``request``."""

    def find_type(self, name: str) -> Type | None:
        return object_type(name) if name in _FIELDS else None

    def find_field(self, type_name: str, field: str) -> Type | None:
        return _FIELDS.get(type_name, {}).get(field)
