"""Small CRDs with conversion functions. Each in `BROKEN` has one bug that operators have shipped."""

import json
import random
import re
from collections.abc import Callable
from typing import Any, NamedTuple

import crdkit
from crdkit.checkers.versions.tester.results import FindingRecord
from tests.support.checkers.widgets import (
    INT_OR_STRING,
    PRESERVE,
    array,
    boolean,
    integer,
    keyed,
    manifest,
    mapping,
    string,
    struct,
    version,
)

QUANTITY = INT_OR_STRING | {"pattern": r"^[+-]?[0-9.]+([KMGT]i|[mkMGT])?$"}
STATUS = struct({"phase": string(), "ready": boolean()})
STASH = "example.com/stash"
WEBHOOK = {
    "strategy": "Webhook",
    "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": {"service": {"name": "hook", "namespace": "ns"}}},
}


def crd_with(*specs: dict, required: tuple[str, ...] = (), **settings: Any) -> dict:
    """Return a CRD whose versions v1, v2 and so on have the schemas ``specs`` and a status. v1 is stored."""
    versions = []
    for number, spec in enumerate(specs, 1):
        root = struct({"spec": spec, "status": STATUS}, required=list(required))
        versions.append(version(name=f"v{number}", root=root, subresources={"status": {}}))
    return manifest(*versions, **settings)


def by_spec(up: Callable[[dict], Any] = dict, down: Callable[[dict], Any] = dict) -> Callable[[dict, str], dict]:
    """Return a conversion that calls ``up`` with a spec for v2, and ``down`` for v1. They may change it in place."""

    def convert(obj: dict, api_version: str) -> dict:
        if obj.get("spec") is not None:
            (up if api_version.endswith("v2") else down)(obj["spec"])
        return {"metadata": {}} | obj | {"apiVersion": api_version}

    return convert


def move(old: str, new: str, change: Callable[[Any], Any] = lambda value: value) -> Callable[[dict], None]:
    """Return a function that renames a field of a spec, if it is there."""

    def rename(spec: dict) -> None:
        if old in spec:
            spec[new] = change(spec.pop(old))

    return rename


def seconds(text: str) -> int:
    if not re.fullmatch(r"([0-9]+[hms])+", text):
        raise ValueError(f"invalid duration {text!r}")
    return sum(int(number) * {"h": 3600, "m": 60, "s": 1}[unit] for number, unit in re.findall(r"([0-9]+)(.)", text))


def in_go_map_order(items: list) -> list:
    """Return items as a loop over a small map in Go does, which starts at a random one of eight slots."""
    start = random.randrange(8)
    return items[start:] + items[:start]


class Case(NamedTuple):
    """A conversion between the spec schemas ``specs``, and the rule and field of a finding that it must get."""

    specs: tuple[dict, ...]
    function: Callable[[dict, str], dict] | None
    rule: str = ""
    field: str = ""
    required: tuple[str, ...] = ()

    def manifest(self, **settings: Any) -> dict:
        return crd_with(*self.specs, required=self.required, **settings)

    def check(self, **options: Any) -> crdkit.ConversionReport:
        return crdkit.check_conversion(crdkit.load(self.manifest()), self.function, **options)


def found(report: crdkit.ConversionReport, severity: str | None = None) -> set[tuple[str, str]]:
    """Return the rule and the field of each finding, or of those with a ``severity``."""
    return {(finding.rule, finding.field) for finding in report.findings if severity in (None, finding.severity)}


def records(report: crdkit.ConversionReport, severity: str | None = None) -> list[FindingRecord]:
    """Return the findings with their internal data, or only the findings with a ``severity``."""
    return [record for record in report._records if severity in (None, record.finding.severity)]


def first_record(report: crdkit.ConversionReport, rule: str) -> FindingRecord:
    """Return the first finding of a rule, with its internal data."""
    return next(record for record in records(report) if record.finding.rule == rule)


def first(report: crdkit.ConversionReport, rule: str) -> crdkit.ConversionFinding:
    """Return the first finding of a rule."""
    return next(finding for finding in report.findings if finding.rule == rule)


def _omit_false(spec: dict) -> None:
    if spec.get("metrics") is False:
        del spec["metrics"]


def _omit_zero(spec: dict) -> None:
    if spec.get("size") == 0:
        del spec["size"]


def _reject_undeclared(spec: dict) -> None:
    if spec.get("config", {}).keys() - {"size"}:
        raise ValueError("unknown field")


def _expect_status(obj: dict, api_version: str) -> dict:
    return obj | {"apiVersion": api_version, "status": obj["status"]}


def _split_ports(spec: dict) -> None:
    if "rules" in spec:
        spec["rules"] = [{"port": port} for rule in spec["rules"] for port in rule["ports"]]


def _wrap_ports(spec: dict) -> None:
    if "rules" in spec:
        spec["rules"] = [{"ports": [rule["port"]]} for rule in spec["rules"]]


def _copy_host_to_user(spec: dict) -> None:
    if "host" in spec and "user" in spec:
        spec["user"] = spec["host"]


def _stash(*names: str, overwrites: bool = True) -> Callable[[dict, str], dict]:
    """Return a conversion that keeps some fields of v1 in an annotation of v2, and restores them from it."""

    def convert(obj: dict, api_version: str) -> dict:
        annotations = obj.setdefault("metadata", {}).setdefault("annotations", {})
        spec = obj.get("spec") or {}
        if api_version.endswith("v2"):
            annotations[STASH] = json.dumps({name: spec[name] for name in names if name in spec})
            spec.pop("zone", None)
        elif stashed := json.loads(annotations.pop(STASH, "{}")):
            obj["spec"] = spec | stashed if overwrites else stashed | spec
        return obj | {"apiVersion": api_version}

    return convert


def _stash_by_index(obj: dict, api_version: str) -> dict:
    """Keep the zone of each pool of v1 in an annotation of v2, in the order of the list."""
    annotations = obj["metadata"].setdefault("annotations", {})
    pools = (obj.get("spec") or {}).get("pools") or []
    if api_version.endswith("v2"):
        annotations[STASH] = json.dumps([pool.pop("zone", None) for pool in pools])
    elif STASH in annotations:
        zones = json.loads(annotations.pop(STASH))
        for index, pool in enumerate(pools):
            if zones[index] is not None:
                pool["zone"] = zones[index]
    return obj | {"apiVersion": api_version}


def _merge_labels(obj: dict, api_version: str) -> dict:
    """Keep a map of v1 in an annotation of v2, and add its keys to those that the object has."""
    annotations = obj["metadata"].setdefault("annotations", {})
    labels = (obj.get("spec") or {}).get("labels")
    if labels and api_version.endswith("v2"):
        annotations[STASH] = json.dumps(labels)
    elif labels:
        obj["spec"]["labels"] = json.loads(annotations.pop(STASH, "{}")) | labels
    return obj | {"apiVersion": api_version}


def _restore_zero(obj: dict, api_version: str) -> dict:
    """Keep the size of v1 in an annotation of v2, and restore it in place of zero."""
    annotations = obj["metadata"].setdefault("annotations", {})
    spec = obj.get("spec") or {}
    if api_version.endswith("v2"):
        annotations[STASH] = json.dumps(spec.get("size"))
    elif spec.get("size") == 0:
        spec["size"] = json.loads(annotations.pop(STASH, "0")) or 0
    return obj | {"apiVersion": api_version}


def _omit_empty_protocols(spec: dict) -> None:
    for port in spec.get("ports", ()):
        if port.get("protocol") == "":
            del port["protocol"]


def _replace_annotations(obj: dict, api_version: str) -> dict:
    obj["metadata"]["annotations"] = {STASH: "{}"}
    return obj | {"apiVersion": api_version}


def _expect_annotations(obj: dict, api_version: str) -> dict:
    """Keep the zone of v1 in an annotation of v2, without creating the map of annotations."""
    metadata = obj.setdefault("metadata", {})
    spec = obj.get("spec") or {}
    if api_version.endswith("v2") and "zone" in spec:
        zone = spec.pop("zone")
        if zone:
            metadata["annotations"][STASH] = zone
    elif STASH in metadata.get("annotations", {}):
        obj["spec"] = spec | {"zone": metadata["annotations"].pop(STASH)}
    return obj | {"apiVersion": api_version}


def _one_for_each_port(listeners: list) -> list:
    return list({listener.get("port"): listener for listener in listeners}.values())


def _share_one_annotation(obj: dict, api_version: str) -> dict:
    """Keep the fields that only v2 or only v3 has in one annotation, so that each overwrites the other."""
    annotations = obj["metadata"].setdefault("annotations", {})
    spec = obj.get("spec") or {}
    own = {"v2": "two", "v3": "three"}
    source = own.get(obj["apiVersion"].rpartition("/")[2])
    target = own.get(api_version.rpartition("/")[2])
    stashed = json.loads(annotations.get(STASH, "{}"))
    if source:
        annotations[STASH] = json.dumps({source: spec.pop(source)} if source in spec else {})
    if target in stashed:
        obj["spec"] = spec | {target: stashed[target]}
    return obj | {"apiVersion": api_version}


def _only_through_v1(obj: dict, api_version: str) -> dict:
    if "example.com/v1" not in (obj["apiVersion"], api_version):
        raise NotImplementedError
    return obj | {"apiVersion": api_version}


SIZE = struct({"size": integer()})
REPLICAS = struct({"replicas": integer()})
ZONED = struct({"size": integer(), "zone": string()})
METRICS = struct({"metrics": boolean(default=True), "size": integer()})
LOGIN = struct({"host": string(), "user": string()})
TIMEOUT = struct({"timeout": string(), "size": integer()})
_NAMED = struct({"name": string(), "size": integer()}, required=["name"])
_PORTS = struct({"rules": array(struct({"ports": array(integer(), minItems=1)}, required=["ports"]))})
_PORT = struct({"rules": array(struct({"port": integer()}, required=["port"]))})
_TLS = struct({"tls": struct({"secret": struct({"name": string()}), "insecure": boolean()})})
_HOSTS = struct({"hosts": array(string())})
_LISTENER = struct({"port": integer(), "protocol": string(enum=["TCP", "UDP"])}, required=["port", "protocol"])
_LISTENERS = struct({"listeners": array(_LISTENER, **keyed("port", "protocol"))})
_MODE = struct({"mode": string(enum=["Fast", "Safe"])})

BROKEN = {
    "omits false": Case((METRICS, METRICS), by_spec(_omit_false, _omit_false), "zero-value-lost", "spec.metrics"),
    "expects a status": Case((SIZE, SIZE), _expect_status, "conversion-fails", "status"),
    "expects a required field": Case(
        (_NAMED, _NAMED), by_spec(lambda spec: spec["name"]), "apply-fails", "spec.name", required=("spec",)
    ),
    "expects a default": Case((METRICS, METRICS), by_spec(lambda spec: spec["metrics"]), "apply-fails", "spec.metrics"),
    "splits list items": Case((_PORTS, _PORT), by_spec(_split_ports, _wrap_ports), "value-changed", "spec.rules"),
    "copies the wrong string": Case((LOGIN, LOGIN), by_spec(_copy_host_to_user), "value-changed", "spec.user"),
    "forgets a field": Case((ZONED, SIZE), by_spec(lambda spec: spec.pop("zone", 0)), "value-lost", "spec.zone"),
    "has no webhook": Case((SIZE, ZONED), None, "value-lost", "spec.zone"),
    "returns a value in the wrong field": Case(
        (LOGIN, LOGIN), by_spec(down=move("host", "user")), "value-lost", "spec.host"
    ),
    "clamps a number": Case(
        (SIZE, SIZE), by_spec(move("size", "size", lambda size: min(size, 100))), "value-changed", "spec.size"
    ),
    "shuffles a list": Case(
        (_HOSTS, _HOSTS), by_spec(move("hosts", "hosts", in_go_map_order)), "order-varies", "spec.hosts"
    ),
    "leaves the old field": Case(
        (SIZE, REPLICAS),
        by_spec(lambda spec: spec.update(replicas=spec["size"]) if "size" in spec else 0, move("replicas", "size")),
        "result-pruned",
        "spec.size",
    ),
    "does not map an enum": Case(
        (_MODE, struct({"mode": string(enum=["Fast", "Careful"])})), by_spec(), "result-rejected", "spec.mode"
    ),
    "never sets a required field": Case(
        (SIZE, _NAMED), by_spec(down=lambda spec: spec.pop("name", 0)), "result-rejected", "spec.name"
    ),
    "expects a nested section": Case(
        (_TLS, _TLS),
        by_spec(lambda spec: spec["tls"]["secret"] if "tls" in spec else 0),
        "conversion-fails",
        "spec.tls.secret",
    ),
    "expects a list item": Case(
        (_HOSTS, _HOSTS), by_spec(lambda spec: spec.get("hosts", [0])[0]), "conversion-fails", "spec.hosts"
    ),
    "divides by zero": Case(
        (SIZE, SIZE), by_spec(lambda spec: 1 / spec.get("size", 1)), "conversion-fails", "spec.size"
    ),
    "sorts a list": Case((_HOSTS, _HOSTS), by_spec(move("hosts", "hosts", sorted)), "value-changed", "spec.hosts"),
    "replaces the annotations": Case((SIZE, SIZE), _replace_annotations, "value-lost", "metadata.annotations"),
    "expects annotations": Case((ZONED, SIZE), _expect_annotations, "conversion-fails", "spec.zone"),
    "uses one of two keys": Case(
        (_LISTENERS, _LISTENERS),
        by_spec(move("listeners", "listeners", _one_for_each_port)),
        "value-changed",
        "spec.listeners",
    ),
    "restores too much": Case((ZONED, SIZE), _stash("size", "zone"), "edit-reverted", "spec.size"),
    "restores a removed field": Case(
        (ZONED, SIZE), _stash("size", "zone", overwrites=False), "edit-reverted", "spec.size"
    ),
    "restores a removed list": Case((_HOSTS, _HOSTS), _stash("hosts", overwrites=False), "edit-reverted", "spec.hosts"),
    "restores a removed section": Case((_TLS, _TLS), _stash("tls", overwrites=False), "edit-reverted", "spec.tls"),
    "restores by index": Case(
        (struct({"pools": array(ZONED)}), struct({"pools": array(SIZE)})),
        _stash_by_index,
        "conversion-fails",
        "spec.pools",
    ),
    "restores a removed key": Case(
        (struct({"labels": mapping(string())}),) * 2, _merge_labels, "edit-reverted", "spec.labels"
    ),
    "restores in place of zero": Case((SIZE, SIZE), _restore_zero, "edit-reverted", "spec.size"),
    "omits an empty string": Case(
        (struct({"zone": string(default="west")}),) * 2,
        by_spec(lambda spec: spec.pop("zone") if spec.get("zone") == "" else None),
        "zero-value-lost",
        "spec.zone",
    ),
    "crashes on all but the default": Case(
        (struct({"host": string(default="local")}),) * 2,
        by_spec(lambda spec: spec.get("host", "local") == "local" or None.name),
        "conversion-fails",
        "spec.host",
    ),
    "crashes on a string": Case(
        (LOGIN, LOGIN), by_spec(lambda spec: spec.get("host") and None.name), "conversion-fails", "spec.host"
    ),
    "miscounts hours": Case(
        (struct({"timeout": string(pattern="^[0-9]+[smh]$")}),) * 2,
        by_spec(move("timeout", "timeout", lambda text: text.replace("h", "m"))),
        "value-changed",
        "spec.timeout",
    ),
    "converts only from and to one version": Case((SIZE, SIZE, SIZE), _only_through_v1, "conversion-fails"),
    "shares an annotation": Case(
        (SIZE, struct({"size": integer(), "two": string()}), struct({"size": integer(), "three": string()})),
        _share_one_annotation,
        "value-lost",
        "spec.two",
    ),
}

_INTERVAL = struct({"timeout": integer(minimum=0), "size": integer()})
_CONTAINER_PORT = struct(
    {
        "name": string(),
        "hostIP": string(),
        "hostPort": integer(),
        "containerPort": integer(),
        "protocol": string(default="TCP"),
    },
    required=["containerPort"],
)

_TIMEOUTS = struct({"timeouts": struct({"total": integer(minimum=1), "step": integer(minimum=1)}), "zone": string()})
TWO_TIMEOUTS = (struct({"timeout": integer(minimum=1)} | _TIMEOUTS["properties"]), _TIMEOUTS)
_DEPRECATED_TIMEOUT = struct(
    {"timeout": integer(minimum=1, description="Deprecated: Use timeouts.")} | _TIMEOUTS["properties"]
)
move_timeout = move("timeout", "timeouts", lambda total: {"total": total})
_RETRY = {"limit": 3, "jitter": False, "policy": "Always"}

QUESTIONABLE = {
    "adds a value": Case((SIZE, SIZE), by_spec(lambda spec: spec.setdefault("size", 3)), "value-added", "spec.size"),
    "converts one of two fields": Case(
        (LOGIN, LOGIN), by_spec(lambda spec: "host" in spec and spec.pop("user", 0)), "invalid-union", "spec.user"
    ),
    "moves a value": Case((_DEPRECATED_TIMEOUT, _TIMEOUTS), by_spec(move_timeout), "value-moved", "spec.timeout"),
    "drops a deprecated field": Case(
        (struct({"size": integer(), "zone": string(description="The zone.\n\nDeprecated: It has no effect.")}), SIZE),
        None,
        "deprecated-field-lost",
        "spec.zone",
    ),
    "omits a required empty string": Case(
        (_NAMED, _NAMED), by_spec(lambda spec: spec.get("name") or spec.pop("name", 0)), "invalid-result", "spec.name"
    ),
    "omits a section with only defaults": Case(
        (
            struct(
                {
                    "retry": struct(
                        {
                            "limit": integer(default=3),
                            "jitter": boolean(default=False),
                            "policy": string(default="Always"),
                        }
                    )
                }
            ),
        )
        * 2,
        by_spec(lambda spec: spec.get("retry") != _RETRY or spec.pop("retry")),
        "ambiguous-value",
        "spec.retry.limit",
    ),
    "parses a duration": Case(
        (TIMEOUT, _INTERVAL),
        by_spec(move("timeout", "timeout", seconds), move("timeout", "timeout", "{}s".format)),
        "unparsable-value",
        "spec.timeout",
    ),
    "joins with commas": Case(
        (struct({"hosts": array(string(minLength=1), minItems=1)}), struct({"hosts": string(minLength=1)})),
        by_spec(move("hosts", "hosts", ",".join), move("hosts", "hosts", lambda text: text.split(","))),
        "unusual-value",
        "spec.hosts",
    ),
    "passes metadata on": Case(
        (SIZE, SIZE), lambda obj, api_version: obj | {"apiVersion": api_version}, "metadata-required", "metadata"
    ),
    "merges equal items": Case(
        (_HOSTS, _HOSTS),
        by_spec(move("hosts", "hosts", lambda hosts: list(dict.fromkeys(hosts)))),
        "unusual-value",
        "spec.hosts",
    ),
    "ignores the time zone": Case(
        (struct({"start": string(format="date-time")}),) * 2,
        by_spec(move("start", "start", lambda text: text[:19] + "Z")),
        "unusual-value",
        "spec.start",
    ),
    "rounds a number": Case(
        (struct({"ratio": {"type": "number"}}),) * 2,
        by_spec(move("ratio", "ratio", lambda number: round(number, 6))),
        "unusual-value",
        "spec.ratio",
    ),
    "copies only declared fields": Case(
        (struct({"config": SIZE | PRESERVE}),) * 2,
        by_spec(move("config", "config", lambda config: {key: config[key] for key in config.keys() & {"size"}})),
        "unusual-value",
        "spec.config",
    ),
    "rejects undeclared fields": Case(
        (struct({"config": SIZE | PRESERVE}),) * 2, by_spec(_reject_undeclared), "unparsable-value", "spec.config"
    ),
    "sorts a list with keys": Case(
        (struct({"pools": array(_NAMED, **keyed("name"))}),) * 2,
        by_spec(move("pools", "pools", lambda pools: sorted(pools, key=lambda pool: pool["name"]))),
        "ambiguous-value",
        "spec.pools",
    ),
    "omits an empty string in a built-in type": Case(
        (struct({"ports": array(_CONTAINER_PORT)}),) * 2,
        by_spec(_omit_empty_protocols),
        "ambiguous-value",
        "spec.ports[*].protocol",
    ),
    "parses a duration with a default": Case(
        (struct({"timeout": string(default="10s")}),) * 2,
        by_spec(lambda spec: re.fullmatch(r"([0-9]+[hms])+", spec.get("timeout", "1s")).group()),
        "unparsable-value",
        "spec.timeout",
    ),
    "omits zero": Case((SIZE, SIZE), by_spec(_omit_zero), "ambiguous-value", "spec.size"),
    "has a default in one version": Case(
        (SIZE, struct({"size": integer(default=2)})), None, "default-added", "spec.size"
    ),
    "has a stricter schema": Case((SIZE, struct({"size": integer(minimum=1)})), None, "stricter-schema", "spec.size"),
}

_DURATION = string(pattern="^([0-9]+[hms])+$")
_EVERYTHING = struct(
    {
        "memory": QUANTITY,
        "timeout": _DURATION,
        "started": string(format="date-time"),
        "ports": array(integer(), **{"x-kubernetes-list-type": "set"}),
        "labels": mapping(string()),
        "config": PRESERVE,
        "either": struct({"a": integer(), "b": integer()}, "has(self.a) != has(self.b)"),
        "ratio": {"type": "number", "nullable": True},
    }
)


def _normalize(spec: dict) -> None:
    """Change the form of values as Go does, but not their meaning."""
    move("memory", "memory", str)(spec)
    move("timeout", "timeout", lambda text: "{}m{}s".format(*divmod(seconds(text), 60)))(spec)
    move("started", "started", lambda text: text.replace("Z", "+00:00"))(spec)
    move("ports", "ports", lambda ports: ports[::-1])(spec)
    if spec.get("labels") == {}:
        del spec["labels"]


CORRECT = {
    "renames": Case((SIZE, REPLICAS), by_spec(move("size", "replicas"), move("replicas", "size"))),
    "normalizes": Case((_EVERYTHING, _EVERYTHING), by_spec(_normalize)),
    "keeps a field in an annotation": Case((ZONED, SIZE), _stash("zone")),
    "has equal versions": Case((_EVERYTHING, _EVERYTHING, _EVERYTHING), None),
}
