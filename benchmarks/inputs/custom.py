"""CRDs and custom resources. No two have the same schema or spec."""

from random import Random
from typing import Final

from benchmarks.inputs import parcels, words
from crdkit.apimachinery.meta.types import JsonObject

CRDS: Final = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
TYPICAL: Final = 150
"""The fields of a CRD of about 60 kB of YAML, as most generated ones are."""
LARGE: Final = 1000
"""The fields of a CRD of about 400 kB, like one that embeds a pod template."""
_SECTION: Final = 10


def name(kind: int) -> str:
    """Return the name of the CRD with a given number."""
    return f"parcel{kind}s.{_group(kind)}"


def api_version(kind: int, version: str = "v1") -> str:
    """Return the apiVersion of a CRD's custom resources."""
    return f"{_group(kind)}/{version}"


def collection(kind: int, version: str = "v1") -> str:
    """Return the URL path of a CRD's custom resources."""
    return f"/apis/{api_version(kind, version)}/namespaces/default/parcel{kind}s"


def crd(random: Random, kind: int, fields: int = TYPICAL) -> JsonObject:
    """Return a Parcel CRD with about so many further optional fields, which have descriptions and CEL rules."""
    result = parcels.crd()
    result["metadata"]["name"] = name(kind)
    result["spec"] |= {"group": _group(kind), "names": {"plural": f"parcel{kind}s", "kind": f"Parcel{kind}"}}
    for number in range(max(1, fields // (5 * _SECTION))):
        parts = {f"{words.field_name(random)}{index}": _section(random) for index in range(5)}
        spec_schema(result)["properties"][f"leg{number}"] = _described(random, type="object", properties=parts)
    return result


def spec_schema(of_crd: JsonObject) -> JsonObject:
    """Return the schema of ``spec`` in a CRD's first version."""
    schema: JsonObject = of_crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]
    return schema


def with_second_version(of_crd: JsonObject) -> JsonObject:
    """Return a CRD that also serves v2, with the same schema."""
    (first,) = of_crd["spec"]["versions"]
    return of_crd | {"spec": of_crd["spec"] | {"versions": [first, first | {"name": "v2", "storage": False}]}}


def with_webhook(of_crd: JsonObject, client_config: JsonObject) -> JsonObject:
    """Return a CRD whose versions are converted by a webhook."""
    webhook = {"clientConfig": client_config, "conversionReviewVersions": ["v1"]}
    return of_crd | {"spec": of_crd["spec"] | {"conversion": {"strategy": "Webhook", "webhook": webhook}}}


def parcel(random: Random, kind: int, number: int) -> JsonObject:
    """Return a valid custom resource. One in a hundred has the selectable ``service`` express."""
    result = parcels.parcel(f"parcel-{number}")
    result |= {"apiVersion": api_version(kind), "kind": f"Parcel{kind}"}
    result["spec"] |= {
        "service": "standard" if number % 100 else "express",
        "carrier": f"carriers.example.com/{words.noun(random)}:{random.randrange(10**6)}",
        "pieces": random.randint(1, 10),
    }
    for note in result["spec"]["notes"]:
        note["text"] = words.field_name(random)
    return result


def _group(kind: int) -> str:
    """Return the group of a CRD. Each has five."""
    return f"g{kind // 5}.{parcels.GROUP}"


def _section(random: Random) -> JsonObject:
    """Return the schema of an object or of a list of objects. One in five has a CEL rule."""
    properties = {f"{words.field_name(random)}{index}": _leaf(random) for index in range(_SECTION - 1)}
    section = _described(random, type="object", properties=properties)
    if random.random() < 0.2:
        one, other = random.sample(list(properties), 2)
        rule = {"rule": f"!has(self.{one}) || !has(self.{other})", "message": f"{one} excludes {other}"}
        section["x-kubernetes-validations"] = [rule]
    return section if random.random() < 0.7 else _described(random, type="array", maxItems=16, items=section)


def _leaf(random: Random) -> JsonObject:
    choices: list[JsonObject] = [
        {"type": "string"},
        {"type": "string", "maxLength": 253, "pattern": "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"},
        {"type": "string", "enum": ["Always", "Never", words.noun(random).title()]},
        {"type": "integer", "format": "int32", "minimum": 0},
        {"type": "boolean"},
        {"type": "array", "items": {"type": "string"}, "x-kubernetes-list-type": "atomic"},
        {"type": "object", "additionalProperties": {"type": "string"}},
    ]
    return _described(random, **random.choices(choices, (10, 1, 1, 3, 2, 2, 1))[0])


def _described(random: Random, **schema: object) -> JsonObject:
    return {"description": words.description(random), **schema}
