"""Shorthand for writing schemas, and CRDs of the kind Widget."""

from functools import partial

PRESERVE = {"x-kubernetes-preserve-unknown-fields": True}
INT_OR_STRING = {"x-kubernetes-int-or-string": True}
QUANTITY = INT_OR_STRING | {"pattern": r"^[0-9]+(\.[0-9]+)?([KMG]i|[mkMG])?$"}
SET = {"x-kubernetes-list-type": "set"}


def typed(type_, *rules, **keywords):
    validations = {"x-kubernetes-validations": [{"rule": rule} for rule in rules]} if rules else {}
    return {"type": type_, **validations, **keywords}


string, integer, number, boolean = (partial(typed, name) for name in ("string", "integer", "number", "boolean"))


def struct(properties, *rules, **keywords):
    return typed("object", *rules, properties=properties, **keywords)


def array(items, *rules, **keywords):
    return typed("array", *rules, items=items, **keywords)


def mapping(values, *rules, **keywords):
    return typed("object", *rules, additionalProperties=values, **keywords)


def keyed(*keys):
    return {"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": list(keys)}


def version(spec=None, name="v1", *, root=None, **settings):
    schema = root or struct({"spec": spec or struct({})})
    return {"name": name, "served": True, "storage": name == "v1", "schema": {"openAPIV3Schema": schema}, **settings}


def manifest(*versions, plural="widgets", names=None, **spec):
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.example.com"},
        "spec": {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"plural": plural, "kind": plural[:-1].title(), **(names or {})},
            "versions": list(versions) or [version()],
            **spec,
        },
    }


def widget(spec, name="one", **fields):
    return {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": name}, "spec": spec, **fields}


def v1beta1_manifest(schema=None, plural="widgets"):
    """Return a CRD in apiextensions.k8s.io/v1beta1, which preserves unknown fields and needs no schema."""
    crd = manifest({"name": "v1", "served": True, "storage": True}, plural=plural)
    if schema:
        crd["spec"]["validation"] = {"openAPIV3Schema": schema}
    return crd | {"apiVersion": "apiextensions.k8s.io/v1beta1"}
