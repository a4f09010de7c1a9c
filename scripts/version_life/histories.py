"""Draws a *history* from a seed: a change of schema, a webhook that may have a fault, and some objects."""

from collections.abc import Callable
from random import Random
from typing import Any, Final, NamedTuple

OLD: Final = "v1alpha1"
NEW: Final = "v1"
type Json = Any

_STRING: Final = {"type": "string"}
_INTEGER: Final = {"type": "integer"}
_BOOLEAN: Final = {"type": "boolean"}
_MAP: Final = {"type": "object", "additionalProperties": _STRING}


def _struct(**properties: Json) -> Json:
    return {"type": "object", "properties": properties}


def _keyed(**properties: Json) -> Json:
    items = _struct(name=_STRING, **properties) | {"required": ["name"]}
    return {"type": "array", "items": items, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"]}


def _same(value: Json) -> Json:
    return value


class Change(NamedTuple):
    """A field of ``spec`` with its name and schema in each version, and the values that objects may have in it.

    A name is empty if the version lacks the field.
    """

    old: str
    new: str
    old_schema: Json
    new_schema: Json
    values: tuple[Json, ...] = ()
    up: Callable[[Json], Json] = _same
    down: Callable[[Json], Json] = _same
    rule: str = ""
    """A validation rule of ``spec``, with ``{}`` for the field's name."""


_IMMUTABLE: Final = {"x-kubernetes-validations": [{"rule": "self == oldSelf"}]}
_RESOURCES: Final = _struct(limits=_MAP, requests=_MAP)
_WITHOUT_WEBHOOK: Final = (
    Change("paused", "paused", _BOOLEAN, _BOOLEAN, (False, True)),
    Change("enabled", "enabled", _BOOLEAN | {"default": True}, _BOOLEAN | {"default": True}, (False, True)),
    Change("retries", "retries", _INTEGER, _INTEGER | {"default": 3}, (0, 5)),
    Change("resources", "resources", _RESOURCES, _RESOURCES, ({}, {"limits": {"cpu": "1"}})),
    Change("legacy", "", _STRING, None),
    Change("", "policy", None, _STRING | {"default": "Always"}),
)
_WITH_WEBHOOK: Final = (
    Change("prune", "deleteOrphans", _BOOLEAN, _BOOLEAN, (False, True)),
    Change("cache", "caching", _BOOLEAN, _BOOLEAN | {"default": True}, (False,)),
    Change("keep", "keepDays", _INTEGER, _INTEGER | {"default": 7}, (0, 365)),
    Change("weight", "priority", _INTEGER, _INTEGER, (0,)),
    Change("zone", "region", _STRING | _IMMUTABLE, _STRING | _IMMUTABLE, ("", "north")),
    Change(
        "useTLS",
        "tls",
        _BOOLEAN | {"default": False},
        _BOOLEAN | {"default": False},
        (False,),
        rule="!self.{} || has(self.secret)",
    ),
    Change(
        "timeout",
        "timeoutSeconds",
        _STRING,
        _INTEGER,
        ("", "30s"),
        lambda text: int(text.removesuffix("s") or 0),
        lambda seconds: f"{seconds}s" if seconds else "",
    ),
    Change(
        "host", "server", _STRING, _struct(host=_STRING), ("db",), lambda host: {"host": host}, lambda s: s.get("host")
    ),
    Change("ports", "endpoints", _keyed(port=_INTEGER), _keyed(port=_INTEGER), ([{"name": "http", "port": 80}],)),
    Change(
        "env",
        "env",
        _MAP,
        _keyed(value=_STRING),
        ({"A": "1", "B": "2"},),
        lambda env: [{"name": name, "value": value} for name, value in sorted(env.items())],
        lambda env: {item["name"]: item.get("value", "") for item in env},
    ),
)


class History:
    """One CRD. Its ``fault`` is the change that the webhook gets wrong while it ``is_faulty``."""

    def __init__(self, seed: int) -> None:
        self._random = random = Random(seed)
        self.seed = seed
        self.group = f"h{seed}.example.com"
        self.name = f"pools.{self.group}"
        self.has_webhook = random.random() < 0.85
        self._omits_zeros = self.has_webhook and random.random() < 0.6
        self.size = Change("size", "replicas" if self.has_webhook else "size", _INTEGER, _INTEGER)
        self.note = Change("note", "comment" if self.has_webhook else "note", _STRING, _STRING)
        drawn = random.sample(_WITHOUT_WEBHOOK + (_WITH_WEBHOOK if self.has_webhook else ()), random.randint(2, 5))
        self._changes = [self.size, self.note, *drawn]
        with_values = [change for change in drawn if change.values]
        self.fault = random.choice(with_values) if with_values and self.has_webhook and random.random() < 0.4 else None
        self._forgets = random.random() < 0.7
        self.is_faulty = False
        self.resting = [self.draw_spec() for _ in range(4)]
        """The spec of each object that no client writes again."""
        if self.fault:
            self.resting[0][self.fault.old] = random.choice(self.fault.values)
        self.working = self.draw_spec()

    def __str__(self) -> str:
        changes = ", ".join(f"{change.old}>{change.new}" for change in self._changes[2:])
        webhook = "no webhook" if not self.has_webhook else "omits zeros" if self._omits_zeros else "keeps zeros"
        fault = f"; {'forgets' if self._forgets else 'replaces'} {self.fault.old}" if self.fault else ""
        return f"seed {self.seed} ({changes}; {webhook}{fault})"

    def draw_spec(self) -> Json:
        """Return a spec of the old version."""
        changes = [change for change in self._changes if change.values and self._random.random() < 0.6]
        return {"image": "web"} | {change.old: self._random.choice(change.values) for change in changes}

    def convert(self, spec: Json, version: str) -> Json:
        """Return a spec of the other version in ``version``, as the webhook does."""
        result = {name: spec[name] for name in ("image", "secret") if name in spec}
        for change in self._changes:
            source, target = (change.old, change.new) if version == NEW else (change.new, change.old)
            if not target or spec.get(source) is None:
                continue
            value = change.up(spec[source]) if version == NEW else change.down(spec[source])
            if self.is_faulty and change is self.fault:
                if self._forgets:
                    continue
                value = _wrong(value) if version == NEW else value
            # A field with a default needs a pointer in Go, which keeps its zero.
            if value is not None and (value or not self._omits_zeros or "default" in change.new_schema):
                result[target] = value
        return result

    def expected(self, spec: Json) -> Json:
        """Return the values that an object with an old spec must have in the end. A zero may be omitted."""
        defaults = {c.old: c.old_schema["default"] for c in self._changes if c.old and "default" in c.old_schema}
        new = {c.new: c.new_schema["default"] for c in self._changes if c.new and "default" in c.new_schema}
        return new | self.convert(defaults | spec, NEW)

    def crd(self, served: dict[str, bool], storage: str, client_config: Json) -> Json:
        """Return a release of the CRD, with the versions that ``served`` names."""
        webhook = {"clientConfig": client_config, "conversionReviewVersions": ["v1"]}
        has_webhook = self.has_webhook and len(served) > 1
        return {
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "metadata": {"name": self.name},
            "spec": {
                "group": self.group,
                "scope": "Namespaced",
                "names": {"plural": "pools", "kind": "Pool"},
                "conversion": {"strategy": "Webhook", "webhook": webhook} if has_webhook else {"strategy": "None"},
                "versions": [
                    self._version(name) | {"served": is_served, "storage": name == storage}
                    for name, is_served in served.items()
                ],
            },
        }

    def _version(self, name: str) -> Json:
        fields = {c.old: (c.old_schema, c.rule) for c in self._changes}
        if name == NEW:
            fields = {c.new: (c.new_schema, c.rule) for c in self._changes}
        spec = _struct(image=_STRING, secret=_STRING, **{key: schema for key, (schema, _) in fields.items() if key})
        spec["x-kubernetes-validations"] = [{"rule": rule.format(key)} for key, (_, rule) in fields.items() if rule]
        status = _struct(replicas=_INTEGER, handled=_STRING)
        size = self.size.new if name == NEW else self.size.old
        scale = {"specReplicasPath": f".spec.{size}", "statusReplicasPath": ".status.replicas"}
        schema = {"openAPIV3Schema": _struct(spec=spec, status=status)}
        return {"name": name, "schema": schema, "subresources": {"status": {}, "scale": scale}}


def _wrong(value: Json) -> Json:
    """Return another value of the same type."""
    if isinstance(value, dict):
        return {name: _wrong(child) for name, child in value.items()} or {"limits": {"cpu": "9"}}
    if isinstance(value, list):
        return [item | {"name": f"{item['name']}x"} for item in value]
    return not value if isinstance(value, bool) else value + type(value)(1)
