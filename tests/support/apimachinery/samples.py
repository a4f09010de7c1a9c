"""Sample objects generated from the type table."""

from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.version import SUPPORTED, KubeVersion
from crdkit.apimachinery.scheme import types
from crdkit.apimachinery.scheme.decoding import normalize

VERSIONS = list(SUPPORTED)

# For each type without fields: an ordinary value, and the one closest to zero.
LEAVES = {
    "string": ("é", ""),
    "bool": (True, False),
    "int32": (-(2**31), 0),
    "int64": (2**63 - 1, 0),
    "float64": (1.5, 0),
    "[]byte": ("aGk=", ""),
    "meta.v1.Time": ("1960-02-03T04:05:06Z", "1970-01-01T00:00:00Z"),
    "meta.v1.MicroTime": ("2020-02-03T04:05:06.000789Z", None),
    "meta.v1.FieldsV1": ({"f:a": {}}, {}),
    "runtime.RawExtension": ({"a": [1]}, None),
    "resource.Quantity": ("1500m", "0"),
    "intstr.IntOrString": ("25%", 0),
    "apiextensions.v1.JSON": ([1, None], False),
    "apiextensions.v1.JSONSchemaPropsOrArray": ({"type": "string"}, {}),
    "apiextensions.v1.JSONSchemaPropsOrBool": (True, False),
    "apiextensions.v1.JSONSchemaPropsOrStringArray": (["a"], {}),
}


def sample(expression: str, kube: KubeVersion, *, zero: bool = False, ancestors: tuple[str, ...] = ()) -> Json:
    """Return a value of a type with every field set, either to an ordinary value or to a zero value."""
    if expression in LEAVES:
        return LEAVES[expression][zero]
    if expression in ancestors:
        return normalize(expression, {}, kube=kube)

    def child(name: str) -> Json:
        return sample(name, kube, zero=zero, ancestors=(*ancestors, expression))

    container, element = types.split_container(expression)
    if container:
        return [child(element)] if container == "[]" else {"key": child(element)}
    if (underlying := types.get_type(expression, kube).underlying) != types.STRUCT:
        return child(underlying)
    fields = types.json_fields(expression, kube).values()
    return {field.name: child(field.type) for field in fields if field.embedded_in != ("TypeMeta",)}
