"""Random requests to one object, whatever its kind. A history does not depend on responses, so it can be shortened."""

import json
from collections.abc import Iterator
from random import Random
from typing import Any, NamedTuple

from scripts.support.crds import MERGE

NAME = "unique-name"  # replaced by a new name each time a history is played
CRD_NAME = f"items.{NAME}.example.com"
JSON, PROTOBUF = "application/json", "application/vnd.kubernetes.protobuf"
APPLY, STRATEGIC = "application/apply-patch+yaml", "application/strategic-merge-patch+json"


class Request(NamedTuple):
    """A request. The body of a PUT holds the fields to change in the object that was last read."""

    method: str
    path: str
    body: Any = None
    media_type: str = JSON

    def __str__(self) -> str:
        return f"{self.method} {self.path} ({self.media_type}) {json.dumps(self.body)}"


class Resource(NamedTuple):
    """Where an object is served, with a ``valid`` object of its kind."""

    path: str
    valid: dict[str, Any]
    subresources: list[str]
    builtin: bool = False
    dry_run: bool = False


METADATA = {
    "labels": ({"a": "x"}, {"a": "y"}, {"b": "x"}),
    "annotations": ({"example.com/a": "x"}, {}),
    "finalizers": (["example.com/a"], ["example.com/b"]),
    "ownerReferences": [[{"apiVersion": "v1", "kind": "Node", "name": "n", "uid": uid}] for uid in "12"],
}


def _json_patch(rng: Random, obj: dict[str, Any]) -> list[dict[str, Any]]:
    path, value = "", {key: obj[key] for key in obj if key not in ("apiVersion", "kind")}
    while not path or (isinstance(value, dict | list) and value and rng.random() < 0.6):
        key = rng.choice(list(value) if isinstance(value, dict) else range(len(value)))
        path, value = f"{path}/{str(key).replace('/', '~1')}", value[key]
    return [{"op": rng.choice(("add", "add", "add", "replace", "remove", "test")), "path": path, "value": value}]


def requests(rng: Random, resource: Resource, fields: dict[str, Any], *, is_absent: bool) -> Iterator[Request]:
    """Yield the requests of one operation, which writes ``fields`` unless it scales the object."""
    verbs = {"apply": 10, "create": 20} if is_absent else {"apply": 10, "update": 6, "patch": 6, "json": 3, "delete": 2}
    (verb,) = rng.choices(list(verbs), list(verbs.values()))
    metadata = {key: rng.choice(values) for key, values in METADATA.items() if rng.random() < 0.15} | {"name": NAME}
    obj = {key: resource.valid[key] for key in ("apiVersion", "kind")} | fields | {"metadata": metadata}
    path, query = f"{resource.path}/{NAME}", f"?fieldManager={rng.choice(('one', 'two', 'three'))}"
    query += "&dryRun=All" if resource.dry_run else rng.choice(("&dryRun=All", "&fieldValidation=Strict", *[""] * 12))
    encoding, merge = rng.choice(((JSON, MERGE), (PROTOBUF, STRATEGIC))) if resource.builtin else (JSON, MERGE)
    if not is_absent and verb != "delete" and resource.subresources and rng.random() < 0.35:
        path += "/" + rng.choice(resource.subresources)
    if path.endswith("/scale"):
        spec = {"replicas": rng.choice((0, 1, 2, 3, 5, -1))}
        obj = {"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": {"name": NAME}, "spec": spec}
    if verb == "delete":
        options = {"propagationPolicy": rng.choice(("Background", "Foreground", "Orphan", None))}
        yield Request("PATCH", path + query, {"metadata": {"finalizers": ["example.com/a"]}}, MERGE)
        yield Request("DELETE", path, options | {"gracePeriodSeconds": rng.choice((None, None, 0, 60))})
        yield from requests(rng, resource, fields, is_absent=False)
        yield Request("PATCH", path + query, {"metadata": {"finalizers": None}}, MERGE)
        yield Request("DELETE", path, {"gracePeriodSeconds": 0})
        yield from requests(rng, resource, fields, is_absent=True)
        return
    yield {
        "create": Request("POST", resource.path + query, obj, encoding),
        "update": Request("PUT", path + query, obj, encoding),
        "apply": Request("PATCH", path + query + rng.choice(("", "&force=true", "&force=true")), obj, APPLY),
        "patch": Request("PATCH", path + query, obj, merge),
        "json": Request("PATCH", path + query, _json_patch(rng, obj), "application/json-patch+json"),
    }[verb]
    if is_absent:  # The object must exist even if the fields are invalid.
        yield Request("POST", resource.path, resource.valid | {"metadata": {"name": NAME}})
