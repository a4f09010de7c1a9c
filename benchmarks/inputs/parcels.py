"""The CRD and custom resource that the generated ones start from, similar in size and features to typical public ones.

The schema has nested objects, map and set lists, defaults, patterns, formats, enums and transition rules.
"""

import copy
import json
from functools import cache
from typing import Any, Final

GROUP: Final = "bench.crdkit.dev"
NAME: Final = f"parcels.{GROUP}"

Schema = dict[str, Any]


def _object(properties: Schema, **keywords: Any) -> Schema:
    return {"type": "object", "properties": properties, **keywords}


def _map_list(keys: list[str], item: Schema, **keywords: Any) -> Schema:
    return {
        "type": "array",
        "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": keys,
        "items": item,
        **keywords,
    }


def _string(max_length: int, **keywords: Any) -> Schema:
    return {"type": "string", "maxLength": max_length, **keywords}


def _integer(minimum: int, maximum: int, **keywords: Any) -> Schema:
    return {"type": "integer", "minimum": minimum, "maximum": maximum, **keywords}


def _amounts() -> Schema:
    amount = {"x-kubernetes-int-or-string": True, "pattern": "^[0-9.]+[a-zA-Z]*$"}
    return {"type": "object", "maxProperties": 8, "additionalProperties": amount}


def _spec() -> Schema:
    fields = {
        "service": {"type": "string", "enum": ["letter", "standard", "express"], "default": "letter"},
        "carrier": _string(253, minLength=1, pattern="^[a-z0-9./:@_-]+$"),
        "pieces": _integer(0, 1000, format="int32"),
        "fewest": {"type": "integer", "default": 0},
        "most": {"type": "integer", "default": 100},
        "pickups": _string(64, pattern=r"^(\S+\s+){4}\S+$"),
        "due": {"type": "string", "format": "date-time"},
        "deadline": {"type": "string", "format": "duration", "default": "30s"},
        "gate": {"x-kubernetes-int-or-string": True, "anyOf": [{"type": "integer"}, {"type": "string"}]},
        "insurance": _object({"share": _integer(0, 100, default=10), "policy": _string(64)}),
        "notes": _map_list(
            ["name"],
            _object(
                {"name": _string(63), "text": _string(1024), "private": {"type": "boolean", "default": False}},
                required=["name"],
            ),
            maxItems=64,
            **{"x-kubernetes-validations": [{"rule": "self.all(n, !n.name.startsWith('INTERNAL_'))"}]},
        ),
        "stops": _map_list(
            ["number", "mode"],
            _object(
                {
                    "number": _integer(1, 65535),
                    "mode": {"type": "string", "default": "ROAD", "enum": ["ROAD", "RAIL", "AIR"]},
                    "name": _string(15),
                },
                required=["number"],
            ),
            maxItems=16,
        ),
        "regions": {"type": "array", "maxItems": 32, "x-kubernetes-list-type": "set", "items": _string(32)},
        "handling": {"type": "object", "maxProperties": 32, "additionalProperties": _string(63)},
        "size": _object({"limits": _amounts(), "actual": _amounts()}),
        "extra": {"type": "object", "x-kubernetes-preserve-unknown-fields": True},
    }
    rules = [
        {
            "rule": "self.fewest <= self.pieces && self.pieces <= self.most",
            "message": "pieces must lie between fewest and most",
        },
        {
            "rule": "!has(self.insurance) || self.insurance.share < 50 || self.service != 'express'",
            "message": "express takes no such share",
        },
        {"rule": "self.service == oldSelf.service || oldSelf.service != 'express'", "message": "express stays express"},
    ]
    return _object(fields, required=["carrier", "pieces"], **{"x-kubernetes-validations": rules})


def _status() -> Schema:
    condition = _object(
        {
            "type": _string(316),
            "status": {"type": "string", "enum": ["True", "False", "Unknown"]},
            "reason": _string(1024),
            "message": _string(32768),
            "lastTransitionTime": {"type": "string", "format": "date-time"},
        },
        required=["type", "status"],
    )
    return _object(
        {
            "pieces": {"type": "integer"},
            "selector": {"type": "string"},
            "observedGeneration": {"type": "integer", "format": "int64"},
            "conditions": _map_list(["type"], condition, maxItems=16),
        }
    )


@cache
def _schema_json() -> str:
    rules = [{"rule": "!has(self.status) || !has(self.status.pieces) || self.status.pieces >= 0"}]
    return json.dumps(
        _object({"spec": _spec(), "status": _status()}, required=["spec"], **{"x-kubernetes-validations": rules})
    )


def schema() -> Schema:
    """Return a new copy of the Parcel schema."""
    decoded: Schema = json.loads(_schema_json())
    return decoded


def crd() -> Schema:
    """Return the Parcel CRD."""
    version = {
        "name": "v1",
        "served": True,
        "storage": True,
        "subresources": {
            "status": {},
            "scale": {
                "specReplicasPath": ".spec.pieces",
                "statusReplicasPath": ".status.pieces",
                "labelSelectorPath": ".status.selector",
            },
        },
        "selectableFields": [{"jsonPath": ".spec.service"}],
        "additionalPrinterColumns": [
            {"name": "Service", "type": "string", "jsonPath": ".spec.service"},
            {"name": "Pieces", "type": "integer", "jsonPath": ".spec.pieces"},
            {"name": "Ready", "type": "string", "jsonPath": '.status.conditions[?(@.type=="Ready")].status'},
            {"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"},
        ],
        "schema": {"openAPIV3Schema": schema()},
    }
    names = {"plural": "parcels", "singular": "parcel", "kind": "Parcel", "shortNames": ["prc"], "categories": ["all"]}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": NAME},
        "spec": {"group": GROUP, "scope": "Namespaced", "names": names, "versions": [version]},
    }


_PARCEL: Final[Schema] = {
    "apiVersion": f"{GROUP}/v1",
    "kind": "Parcel",
    "metadata": {
        "name": "NAME",
        "namespace": "default",
        "labels": {"app": "bench", "shelf": "a"},
        "annotations": {"bench.crdkit.dev/note": "made by the benchmark"},
    },
    "spec": {
        "service": "standard",
        "carrier": "carriers.example.com/north/lorry:1.2.3",
        "pieces": 3,
        "most": 10,
        "pickups": "*/5 * * * *",
        "due": "2031-01-01T00:00:00Z",
        "gate": 8080,
        "insurance": {"policy": "x-parcel"},
        "notes": [
            {"name": "FRAGILE", "text": "glass"},
            {"name": "SENDER", "text": "warehouse-1"},
            {"name": "CUSTOMS", "text": "none", "private": True},
            {"name": "CONTACT", "text": "desk.example.com"},
            {"name": "FLOOR", "text": "5432"},
        ],
        "stops": [
            {"number": 80, "name": "port"},
            {"number": 443, "name": "hub"},
            {"number": 53, "mode": "AIR", "name": "abc"},
        ],
        "regions": ["a", "b", "c"],
        "handling": {"temperature": "cold", "side": "up"},
        "size": {"limits": {"weight": "500g", "volume": "256l"}, "actual": {"weight": 1, "volume": "128l"}},
        "extra": {"any": {"thing": [1, 2, {"goes": True}]}, "level": 5},
    },
}


def parcel(name: str = "a-parcel") -> Schema:
    """Return a new Parcel."""
    obj = copy.deepcopy(_PARCEL)
    obj["metadata"]["name"] = name
    return obj
