"""Random mutations of requests, including the schemas and CEL expressions in their bodies."""

import copy
import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from random import Random
from typing import Any
from urllib.parse import quote

VALUES = json.loads(r"""[
    null, true, false, 0, -1, 1, -0.0, 1.5, 2147483648, 9223372036854775807, -9223372036854775809, 1e308,
    "", " ", "a", "*", "..", "a/b", "%s", "\u0000", "\ud800", "é😀", "٣", "²", "0", "-1", "1e999999", "1Gi", "50%",
    "1s",
    "2020-01-01T00:00:00Z", "0000-00-00T00:00:00Z", "::1", "object", "array", "string", "integer", "map", "set",
    [], [null], [[]], [{}], ["a", "a"], [1, "a"], {}, {"": ""}, {"a": null}, {"name": "a"}, {"$patch": "delete"}
]""")
KEYS = re.findall(
    r"\S+",
    """
    metadata spec status name namespace generateName labels annotations finalizers ownerReferences managedFields uid
    resourceVersion deletionTimestamp apiVersion kind $patch $retainKeys $setElementOrder/finalizers
    type items properties additionalProperties required default enum format pattern nullable minimum multipleOf
    maxItems maxLength oneOf allOf not x-kubernetes-int-or-string x-kubernetes-preserve-unknown-fields
    x-kubernetes-embedded-resource x-kubernetes-list-type x-kubernetes-list-map-keys x-kubernetes-validations
    """,
)
CEL_FIELDS = frozenset({"rule", "messageExpression", "expression", "valueExpression"})
CEL_TOKENS = re.findall(
    r"\S+",
    """
    self oldSelf object null true 0 -1 1u 1.0 9223372036854775807 1e308 '' b'a' [] {} [0] ( ) , . .? ? : ! - + * / %
    == < && || in has size dyn int uint double string bytes type duration timestamp quantity url ip cidr semver
    all exists map filter matches split join substring format sort sum orValue optional.none() lists.range(99)
    """,
)
PARAMETERS = re.findall(
    r"\S+",
    """
    dryRun fieldManager fieldValidation force labelSelector fieldSelector limit continue resourceVersionMatch
    propagationPolicy gracePeriodSeconds includeObject pretty timeout
    """,
)
HEADERS = ["Accept", "Accept-Encoding", "Content-Type", "User-Agent", "Authorization", "Impersonate-User", "Audit-ID"]
MEDIA_TYPES = [
    "application/json",
    "application/yaml",
    "application/vnd.kubernetes.protobuf",
    "application/json;as=Table;g=meta.k8s.io;v=v1",
    "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1",
]
PATCH_TYPES = ["merge-patch+json", "strategic-merge-patch+json", "apply-patch+yaml"]


@dataclass(frozen=True)
class Request:
    """An HTTP request whose body is either bytes or a JSON value."""

    method: str
    target: str
    headers: dict[str, str]
    body: Any = b""

    def content(self) -> bytes:
        return self.body if isinstance(self.body, bytes) else json.dumps(self.body).encode()

    def with_parameter(self, name: str, value: str) -> Request:
        separator = "&" if "?" in self.target else "?"
        return replace(self, target=f"{self.target}{separator}{name}={quote(value, errors='replace')}")


def mutate(random: Random, request: Request) -> Request:
    """Return a copy of the request with a changed body, URL or header."""
    if isinstance(request.body, dict | list) and random.random() < 0.85:
        return replace(request, body=mutate_json(random, request.body))
    match random.randrange(5):
        case 0:
            return request.with_parameter(random.choice(PARAMETERS), _mutate_string(random, "a=1"))
        case 1:
            return replace(request, target="/" + _mutate_string(random, request.target[1:]))
        case 2:
            value = quote(_mutate_string(random, random.choice(MEDIA_TYPES)), safe="/;=,+*", errors="replace")
            return replace(request, headers={**request.headers, random.choice(HEADERS): value})
        case 3 if request.content():
            body = _mutate_string(random, request.content().decode("latin-1"))
            return replace(request, body=body.encode("latin-1", "replace"))
    return replace(request, headers={**request.headers, "Accept": random.choice(MEDIA_TYPES)})


def mutate_json(random: Random, original: Any) -> Any:
    """Return a copy of a JSON object or array with one or two values replaced, removed, added or repeated."""
    root = copy.deepcopy(original)
    for _ in range(random.choice((1, 1, 2))):
        if not (slots := list(_slots(root))):
            break
        expressions = [(parent, key) for parent, key in slots if key in CEL_FIELDS and isinstance(parent[key], str)]
        if expressions and random.random() < 0.5:
            parent, key = random.choice(expressions)
            parent[key] = _mutate_cel(random, parent[key])
            continue
        parent, key = random.choice(slots)
        donor, donor_key = random.choice(slots)
        other = copy.deepcopy(random.choice(VALUES) if random.random() < 0.7 else donor[donor_key])
        match random.randrange(5), parent[key]:
            case 0, _:
                del parent[key]
            case 1 | 2, str(value):
                parent[key] = _mutate_string(random, value)
            case 1 | 2, dict(value):
                value[random.choice(KEYS)] = other
            case 1 | 2, list(value):
                parent[key] = value * random.choice((2, 2, 2, 30))
            case _:
                parent[key] = other
    return root


def _slots(value: Any) -> Iterator[tuple[Any, Any]]:
    if isinstance(value, dict | list):
        for key in value if isinstance(value, dict) else range(len(value)):
            yield value, key
            yield from _slots(value[key])


def _mutate_string(random: Random, value: str) -> str:
    start = random.randint(0, len(value))
    end = start + random.randint(0, 3)
    repeated = value[start:end] * random.choice((2, 2, 40, 40, 5000))
    return value[:start] + random.choice(("", repeated, str(random.choice(VALUES)))) + value[end:]


def _mutate_cel(random: Random, expression: str) -> str:
    tokens = re.findall(r"'[^']*'|\w+|[=!<>&|]+|\S", expression) or [""]
    index = random.randrange(len(tokens))
    old, new = tokens[index], random.choice(CEL_TOKENS)
    tokens[index] = random.choice((new, f"dyn({new})", f"{new}({old})", f"{old} {new}", _mutate_string(random, old)))
    return " ".join(tokens)
