"""Formats values of built-in types for field errors: in Go syntax before Kubernetes 1.34, and as JSON from 1.34 on.

kube-apiserver prints its internal types, such as ``apps.Deployment``, which `internal_types` describes.
"""

import base64
from collections.abc import Iterator
from datetime import datetime
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.internal_types import internal_fields, internal_value
from crdkit.apimachinery.scheme.types import CUSTOM, OBJECT_META, PRIMITIVES, STRUCT, Field, get_type, split_container

_ZERO_VALUES: Final = {
    "string": "",
    "bool": False,
    "int32": 0,
    "int64": 0,
    "float64": 0,
    "intstr.IntOrString": 0,
    "resource.Quantity": "0",
}
_ADDRESS: Final = "0xc000000000"
"""Go prints a nested pointer as its address."""


def error_value(expression: str, value: Json, kube: KubeVersion) -> Json:
    """Prepare ``value`` so that an "Invalid value" error prints it as kube-apiserver does.

    ``expression`` is the value's Go type. For example, ``["a"]`` of type ``[]string`` prints as ``[]string{"a"}``
    before Kubernetes 1.34. None prints as null for a pointer type (``*T``), and otherwise as Go's zero value.
    """
    if value is None and expression.startswith("*"):
        return None
    expression = expression.removeprefix("*")
    if kube.has(Feature.JSON_ERROR_VALUES):
        return _json_value(expression, value, kube)
    if expression == "meta.v1.Time" and value:  # Outside a struct, a time is printed by its String method.
        return fmt.Typed(value, f"{value[:10]} {value[11:19]} +0000 UTC")
    return fmt.Typed(value, _go_syntax(expression, value, kube))


def _underlying(expression: str, kube: KubeVersion) -> str:
    """Return what a named Go type is defined as: ``string`` for ``core.v1.Protocol``, ``struct`` for a struct.

    Primitives, slices, maps and types with a special JSON form, such as ``meta.v1.Time``, are returned unchanged.
    """
    if expression in PRIMITIVES or split_container(expression)[0]:
        return expression
    underlying = get_type(expression, kube).underlying
    if underlying == CUSTOM:
        return expression
    return STRUCT if underlying == STRUCT else _underlying(underlying, kube)


def _internal_name(expression: str) -> str:
    container, element = split_container(expression)
    if container:
        prefix = "[]" if container == "[]" else f"map[{_internal_name(container[4:-1])}]"
        return prefix + _internal_name(element)
    if expression.startswith("meta."):
        return expression.removeprefix("meta.")
    parts = expression.split(".")
    return f"{parts[0]}.{parts[-1]}" if len(parts) > 1 else expression


def _json_value(expression: str, value: Json, kube: KubeVersion) -> Json:
    underlying = _underlying(expression, kube)
    if underlying == STRUCT:
        return fmt.Ordered(dict(_json_fields(expression, {} if value is None else value, kube)))
    if value is None:
        return _ZERO_VALUES.get(underlying)
    container, element = split_container(underlying)
    if container == "[]":
        return [_json_value(element, item, kube) for item in value]
    return {key: _json_value(element, item, kube) for key, item in value.items()} if container else value


def _json_fields(struct: str, value: Json, kube: KubeVersion) -> Iterator[tuple[str, Json]]:
    has_tags = struct.startswith("meta.")
    value = internal_value(struct, value, kube)
    for field in internal_fields(struct, kube):
        item = value.get(field.name)
        if field.type == OBJECT_META:
            yield from _json_fields(field.type, item or {}, kube)
        elif field.inline:
            if field.name != "TypeMeta":  # An internal object has no kind or apiVersion.
                yield from _json_fields(field.type, value, kube)
        elif not has_tags or field.name in value:
            encoded = None if item is None and field.pointer else _json_value(field.type, item, kube)
            yield field.name if has_tags else field.go_name, encoded


def _go_syntax(expression: str, value: Json, kube: KubeVersion) -> str:
    name, underlying = _internal_name(expression), _underlying(expression, kube)
    container, element = split_container(underlying)
    if underlying == STRUCT:
        struct = internal_value(expression, {} if value is None else value, kube)
        items = (_go_field(field, struct, kube) for field in internal_fields(expression, kube))
    elif not container and underlying != "[]byte":
        return _go_scalar(underlying, _ZERO_VALUES.get(underlying) if value is None else value)
    elif value is None:
        return f"{name}(nil)"
    elif container == "[]":
        items = (_go_syntax(element, item, kube) for item in value)
    elif container:
        items = (f"{fmt.quote(key)}:{_go_syntax(element, value[key], kube)}" for key in sorted(value))
    else:
        items = (hex(byte) for byte in base64.b64decode(value))
    return f"{name}{{{', '.join(items)}}}"


def _go_field(field: Field, struct: Json, kube: KubeVersion) -> str:
    value = struct if field.inline else struct.get(field.name)
    if field.pointer:
        return f"{field.go_name}:(*{_internal_name(field.type)})({'nil' if value is None else _ADDRESS})"
    return f"{field.go_name}:{_go_syntax(field.type, value, kube)}"


def _go_scalar(type_name: str, value: Json) -> str:
    if type_name == "intstr.IntOrString":
        variant, number, string = (1, 0, value) if isinstance(value, str) else (0, value, "")
        return f"intstr.IntOrString{{Type:{variant}, IntVal:{number}, StrVal:{fmt.quote(string)}}}"
    if type_name in ("meta.v1.Time", "meta.v1.MicroTime"):
        if value is None or value.startswith("0000"):  # Python has no year 0.
            return "time.Date(1, time.January, 1, 0, 0, 0, 0, time.UTC)"
        at = datetime.fromisoformat(value[:19])
        return f"time.Date({at.year}, time.{at:%B}, {at.day}, {at.hour}, {at.minute}, {at.second}, 0, time.Local)"
    if type_name in PRIMITIVES:
        return fmt.go_syntax(value)
    return f"{_internal_name(type_name)}{{{fmt.to_json(value)}}}"
