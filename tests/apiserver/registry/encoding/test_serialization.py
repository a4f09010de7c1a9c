"""Random writes give the same responses whether stored bytes are reused or decoded again."""

import random
from collections.abc import AsyncIterator
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_36
from tests.support.apiserver.registry import GROUP, JSON_PATCH, MERGE, Api, kiln, two_running

Json = Any
KEY = f"/registry/{GROUP}/kilns/default/a"
STEPS = 80
APPLY = "application/apply-patch+yaml"
STRING = {"type": "string", "maxLength": 3}
SHELF = {
    "type": "object",
    "properties": {
        "name": STRING,
        "side": {**STRING, "default": "L"},
        "pots": {"type": "integer", "default": 1, "maximum": 5},
    },
    "required": ["name"],
}
RULES = "x-kubernetes-validations"
SPEC = {
    "type": "object",
    RULES: [
        {"rule": "!has(self.marks) || !has(self.glaze) || !(self.glaze.b in self.marks)"},
        {"rule": "self.heat != 5 || !has(self.notes)", "reason": "FieldValueForbidden"},
        {
            "rule": "self.heat != 0 || oldSelf.heat != 1",
            "messageExpression": "'not ' + (self.heat == 0 ? 'cold' : 'hot')",
        },
    ],
    "required": ["heat"],
    "properties": {
        "heat": {"type": "integer", "maximum": 9, "default": 1},
        "glaze": {"type": "object", "properties": {"a": STRING, "b": {**STRING, "default": "x"}}},
        "shelves": {
            "type": "array",
            "items": SHELF,
            "maxItems": 9,
            "x-kubernetes-list-type": "map",
            "x-kubernetes-list-map-keys": ["name", "side"],
            RULES: [{"rule": "self.all(s, s.pots < 5 || s.name != 'a')"}],
        },
        "marks": {"type": "array", "items": STRING, "maxItems": 9, "x-kubernetes-list-type": "set"},
        "notes": {
            "type": "object",
            "maxProperties": 9,
            "additionalProperties": {**STRING, RULES: [{"rule": "self != 'c' || self == oldSelf"}]},
        },
        "free": {"type": "object", "x-kubernetes-preserve-unknown-fields": True},
        "pair": {"type": "object", "properties": {"a": STRING, "b": {**STRING, "default": "x"}}, "maxProperties": 2},
        "closed": {"type": "object"},
        "any": {"x-kubernetes-preserve-unknown-fields": True},
    },
}
STATUS = {
    "type": "object",
    RULES: [{"rule": "!has(self.phase) || self.phase != 'z' || oldSelf.phase != 'x'"}],
    "properties": {"phase": STRING, "replicas": {"type": "integer"}, "shelves": SPEC["properties"]["shelves"]},  # type: ignore[index]
}
ROOT_RULES = [
    {"rule": "!has(self.status) || !has(self.status.phase) || self.status.phase != 'y' || self.spec.heat != 9"}
]
SUBRESOURCES = {"status": {}, "scale": {"specReplicasPath": ".spec.heat", "statusReplicasPath": ".status.replicas"}}


@pytest.fixture
async def kilns(monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[list[Api]]:
    """Start two registries with fixed timestamps and UIDs."""
    monkeypatch.setattr("crdkit.apimachinery.meta.uids.new_uid", lambda: "00000000-0000-0000-0000-000000000000")
    monkeypatch.setattr("crdkit.apimachinery.meta.time.now", lambda: "2026-01-01T00:00:00Z")
    version = {
        "name": "v1",
        "served": True,
        "storage": True,
        "subresources": SUBRESOURCES,
        "schema": {
            "openAPIV3Schema": {"type": "object", "properties": {"spec": SPEC, "status": STATUS}, RULES: ROOT_RULES}
        },
    }
    async with two_running(V1_36, version) as apis:
        yield apis


def random_shelves(dice: random.Random) -> Json:
    names = dice.sample("abcd", dice.randint(0, 3))
    return [{"name": name, **dice.choice(({}, {"pots": dice.randint(0, 6)}, {"side": "R"}))} for name in names]


def random_spec(dice: random.Random) -> Json:
    fields = {
        "heat": dice.choice((0, 1, 1.0, 5, 10, None, "x", True)),
        "glaze": dice.choice((None, {}, {"a": "y"}, {"a": None, "b": "z"}, {"b": "long"}, {"c": 1})),
        "shelves": random_shelves(dice),
        "marks": dice.choice(([], ["a"], ["b", "a"], ["a", "a"], None)),
        "notes": dice.choice(({"a": "b"}, {"a": None}, {"b": "c"}, {}, {"d": 1})),
        "free": dice.choice(({"a": {"b": [1, {"c": None}]}}, {"a": {"d": 1}}, {"a": True}, {"a": 1})),
        "pair": dice.choice(({"a": "y", "b": "z"}, {"b": None}, {"b": "y"})),
        "closed": dice.choice(({}, {"a": 1})),
        "unknown": 1,
    }
    return {name: fields[name] for name in dice.sample(list(fields), dice.choice((1, 1, 1, 2, 3)))}


def random_metadata(dice: random.Random) -> Json:
    return dice.choice(
        (
            {"labels": {"a": dice.choice(("b", "c", None, "bad value"))}},
            {"annotations": {"a": dice.choice(("b", "c", None))}},
            {"finalizers": dice.choice((None, ["x.io/y"]))},
            {"ownerReferences": [{"apiVersion": "v1", "kind": "Pod", "name": "p", "uid": "u"}]},
            {"managedFields": dice.choice(([], [{}], None))},
            {"resourceVersion": "1"},
            {"name": "b"},
            {"creationTimestamp": None, "generation": 7},
        )
    )


def random_write(dice: random.Random, now: Json) -> tuple[str, Json, dict[str, Json]]:
    """Return the verb, body and options of a random write."""
    subresource = dice.choice(("", "", "status"))
    part = "status" if subresource else "spec"
    content = (
        {"phase": dice.choice("xyz"), "replicas": 1, "shelves": random_shelves(dice)}
        if subresource
        else random_spec(dice)
    )
    body: Json = {part: content}
    if dice.random() < 0.3:
        body["metadata"] = random_metadata(dice)
    kind = dice.choice((MERGE, MERGE, JSON_PATCH, APPLY, APPLY, "PUT"))
    query = f"fieldManager={dice.choice(('ann', 'bob'))}"
    if kind == "PUT":
        fields = {**now, part: {**now.get(part, {}), **content}}
        return (
            "update",
            {**fields, "metadata": {**now["metadata"], **body.get("metadata", {})}},
            {"subresource": subresource, "query": query},
        )
    if kind == JSON_PATCH:
        body = []
        for name, value in content.items():
            held = now.get(part, {}).get(name)
            if isinstance(value, dict) and isinstance(held, dict) and dice.random() < 0.5:
                body += [{"op": "add", "path": f"/{part}/{name}/{key}", "value": item} for key, item in value.items()]
            else:
                body.append({"op": "add", "path": f"/{part}/{name}", "value": value})
        body += (
            [{"op": "remove", "path": f"/{part}/{name}"} for name in dice.sample(sorted(now.get(part, {})), 1)]
            if now.get(part)
            else []
        )
    elif kind == APPLY:
        metadata = {name: value for name, value in body.get("metadata", {}).items() if name != "managedFields"}
        body = {**kiln(), part: content, "metadata": {"name": "a", **metadata}}
        query += dice.choice(("", "&force=true", "&force=true"))
    return "patch", body, {"subresource": subresource, "query": query, "type": kind}


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
async def test_serialization_cache_does_not_change_responses(
    kilns: list[Api], seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    dice = random.Random(seed)
    cold, hot = kilns
    resource = cold.registry.crds.resource(GROUP, "v1", "kilns")
    assert resource is not None
    for step in range(STEPS):
        monkeypatch.setattr(
            "crdkit.apimachinery.meta.time.now",
            lambda now=f"2026-01-01T00:{step // 120:02d}:{step // 2 % 60:02d}Z": now,
        )
        read = await cold.request("get", "a")
        if read.code == 404:
            verb, name, body, options = "create", "", kiln(spec={"heat": 1, "shelves": random_shelves(dice)}), {}
        else:
            name = "a"
            verb, body, options = random_write(dice, read.body)
        resource.serializations.forget(KEY)
        responses = [await api.request(verb, name, body, **dict(options)) for api in kilns]
        assert responses[0] == responses[1], (step, verb, body, options)
        assert cold.registry.cache.get(KEY) == hot.registry.cache.get(KEY)


async def test_nulls_and_unknown_fields_are_dropped_from_responses(kilns: list[Api]) -> None:
    spec = {"heat": 1, "notes": {"a": "b", "c": "d"}, "pair": {"a": "y", "b": "z"}}
    null: dict[str, Any] = {"op": "add", "path": "/spec/notes/a", "value": None}
    cold = kilns[0].registry.crds.resource(GROUP, "v1", "kilns")
    assert cold is not None
    requests: list[tuple[str, Any, dict[str, str]]] = [
        ("create", kiln(spec=spec), {}),
        ("patch", [null], {"type": JSON_PATCH}),
        ("patch", {"spec": {"pair": {"b": None}}}, {"type": MERGE, "query": "fieldManager=bob"}),
        (
            "patch",
            {**kiln(), "spec": {"closed": {"a": 1}}, "metadata": {"name": "a"}},
            {"type": APPLY, "query": "fieldManager=ann"},
        ),
        ("get", None, {}),
        (
            "patch",
            {**kiln(), "spec": {"any": None}, "metadata": {"name": "a"}},
            {"type": APPLY, "query": "fieldManager=ann"},
        ),
        ("get", None, {}),
    ]
    for verb, body, options in requests:
        cold.serializations.forget(KEY)
        responses = [await api.request(verb, "" if verb == "create" else "a", body, **options) for api in kilns]
        assert responses[0].code in (200, 201)
        for response in responses:
            for entry in response.body["metadata"]["managedFields"]:
                del entry["time"]
        assert responses[0].body == responses[1].body, verb
    assert responses[1].body["spec"] == {"heat": 1, "notes": {"c": "d"}, "pair": {"a": "y", "b": "x"}}
