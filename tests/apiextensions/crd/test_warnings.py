from crdkit.apiextensions.crd.warnings import create_warnings
from crdkit.apimachinery.meta.version import V1_33, V1_36
from tests.support.apiextensions.widgets import version, widget

SCHEMA = {
    "type": "object",
    "properties": {
        "date": {"type": "string", "format": "date-time"},
        "dashes": {"type": "string", "format": "i-p-v-4"},
        "case": {"type": "string", "format": "IPv4"},
        "name": {"type": "string", "format": "k8s-short-name"},
        "number": {"type": "number", "format": "int64"},
        "integer": {"type": "integer", "format": "int64"},
        "flag": {"type": "boolean", "format": "byte"},
        "untyped": {
            "x-kubernetes-int-or-string": True,
            "format": "date",
            "anyOf": [{"format": "odd"}, {"format": "even"}],
        },
        "list": {"type": "array", "items": {"type": "string", "format": "odd"}},
    },
}


CRD = widget(version(schema={"openAPIV3Schema": SCHEMA}))


def test_each_unrecognized_format_is_reported_once() -> None:
    assert create_warnings(CRD, kube=V1_36) == [
        f'unrecognized format "{name}"' for name in ("IPv4", "int64", "byte", "odd", "even")
    ]


def test_1_33_does_not_warn() -> None:
    assert create_warnings(CRD, kube=V1_33) == []
