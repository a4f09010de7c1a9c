"""Histories of a custom resource whose CRD has random schemas, which differ between versions and change over time."""

import copy
from pathlib import Path
from random import Random
from typing import Any

import yaml

from scripts.differential.histories import CRD_NAME, NAME, Request, Resource, requests
from scripts.support.crds import CRDS, MERGE, build_crd

DATA = yaml.safe_load(Path(__file__).with_suffix(".yaml").read_text())


def _schema(rng: Random, template: Any, depth: int) -> Any:
    """Return a copy of a template, with a random schema of at most ``depth`` levels in place of each ANY."""
    if template == "ANY":
        node = _schema(rng, rng.choice(DATA["schemas"] if depth else DATA["schemas"][:5]), depth - 1)
        return node | _keyword(rng, node) if rng.random() < 0.35 else node
    return {key: _schema(rng, template[key], depth) for key in template} if isinstance(template, dict) else template


def _keyword(rng: Random, node: dict[str, Any]) -> dict[str, Any]:
    general = ({"nullable": True}, {"default": _value(rng, node)})
    keyword = rng.choice(rng.choice((general, DATA["keywords"].get(node.get("type"), general))))
    return {"x-kubernetes-validations": [{"rule": keyword}]} if isinstance(keyword, str) else keyword


def _value(rng: Random, node: dict[str, Any], noise: float = 0) -> Any:
    """Return a value of the schema's shape, in which each node is null or arbitrary with the probability ``noise``."""
    if rng.random() < noise:
        return rng.choice((None, rng.choice(DATA["arbitrary"])))
    if "properties" in node:
        keys = [key for key in node["properties"] if key in node.get("required", ()) or rng.random() < 0.7]
        return {key: _value(rng, node["properties"][key], noise) for key in keys}
    if child := node.get("items") or node.get("additionalProperties"):
        values = {key: _value(rng, child, noise) for key in rng.sample("pqr", rng.randrange(3))}
        return list(values.values()) if "items" in node else values
    return rng.choice(node.get("enum") or DATA["values"][node.get("type") or next(iter(node))])


def _evolve(rng: Random, original: dict[str, Any]) -> dict[str, Any]:
    """Return a copy of a root schema in which one property is added, replaced, removed or given another keyword."""
    root = copy.deepcopy(original)
    properties = root["properties"][rng.choice(("spec", "spec", "status"))]["properties"]
    while (child := properties.get(key := rng.choice("pqr"))) and rng.random() < 0.5:
        properties = child.get("items", child).get("properties", properties)
    properties[key] = child | _keyword(rng, child) if child and rng.random() < 0.6 else _schema(rng, "ANY", 1)
    if key == "r" and rng.random() < 0.3:
        del properties[key]
    return root


def _crd(rng: Random, schemas: dict[str, Any], subresources: list[str]) -> dict[str, Any]:
    crd = build_crd("item", {}, versions=tuple(schemas), storage=rng.choice(list(schemas)))
    crd["metadata"]["name"], crd["spec"]["group"] = CRD_NAME, f"{NAME}.example.com"
    for version in crd["spec"]["versions"]:
        version["schema"] = {"openAPIV3Schema": schemas[version["name"]]}
        version["subresources"] = {name: DATA["subresources"][name] for name in subresources}
    return crd


def history(rng: Random) -> list[Request]:
    """Return the creation of a CRD, followed by writes to one custom resource and changes to the CRD."""
    schemas = {"v1": _schema(rng, DATA["root"], rng.randint(1, 2))}
    schemas |= {"v2": _evolve(rng, _evolve(rng, schemas["v1"]))} if rng.random() < 0.6 else {}
    subresources = [name for name in DATA["subresources"] if rng.random() < 0.6]
    result = [Request("POST", CRDS, _crd(rng, schemas, subresources))]
    for step in range(25):
        version = rng.choice(list(schemas))
        if step and rng.random() < 0.1:
            schemas[version] = _evolve(rng, schemas[version])
            result.append(Request("PATCH", f"{CRDS}/{CRD_NAME}", _crd(rng, schemas, subresources), MERGE))
        empty = {"apiVersion": f"{NAME}.example.com/{version}", "kind": "Item"}
        resource = Resource(f"/apis/{empty['apiVersion']}/namespaces/default/items", empty, subresources)
        fields = _value(rng, schemas[version], rng.choice((0, 0, 0.1)))
        result += requests(rng, resource, fields if isinstance(fields, dict) else {}, is_absent=step == 0)
    return result
