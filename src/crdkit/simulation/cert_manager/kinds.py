"""cert-manager's kinds, the minimal CRDs that serve them, and the schemas of the fields that are simulated.

The CRDs accept any object. The controllers validate a spec against `CERTIFICATE_SPEC` or `ISSUER_SPEC` instead, which
also works after a test suite has replaced the CRDs with the real ones.
"""

from dataclasses import replace
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import SECRET, BuiltinKind
from crdkit.simulation.objects import name_of

GROUP: Final = "cert-manager.io"


def _kind(name: str, *short_names: str, namespaced: bool = True) -> BuiltinKind:
    """Describe a custom kind as if it were built in, since the informers and the client work with such descriptions."""
    plural = f"{name.lower()}s"
    return replace(
        SECRET,
        group=GROUP,
        kind=name,
        plural=plural,
        short_names=short_names,
        namespaced=namespaced,
        prefix=f"/registry/{GROUP}/{plural}/",
    )


def object_schema(*required: str, **properties: JsonObject) -> JsonObject:
    """Return the schema of an object with some properties, of which the ``required`` ones are named first."""
    return {"type": "object", "required": [*required], "properties": properties}


ISSUERS: Final = {"Issuer": _kind("Issuer", "iss"), "ClusterIssuer": _kind("ClusterIssuer", "ciss", namespaced=False)}
CERTIFICATE: Final = _kind("Certificate", "cert", "certs")
KINDS_BY_CRD: Final = {f"{kind.plural}.{GROUP}": kind for kind in (*ISSUERS.values(), CERTIFICATE)}
"""The kind that each of the simulation's CRDs defines, by the name of the CRD."""

_ANY_OBJECT: Final = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
_STRING: Final = {"type": "string"}
_STRINGS: Final = {"type": "array", "items": _STRING}
_MAP: Final = {"type": "object", "additionalProperties": _STRING}
CERTIFICATE_SPEC: Final = object_schema(
    "secretName",
    "issuerRef",
    secretName=_STRING,
    commonName=_STRING,
    duration=_STRING,
    renewBefore=_STRING,
    dnsNames=_STRINGS,
    ipAddresses=_STRINGS,
    usages=_STRINGS,
    isCA={"type": "boolean"},
    revisionHistoryLimit={"type": "integer", "minimum": 1},
    issuerRef=object_schema("name", name=_STRING, kind=_STRING, group=_STRING),
    secretTemplate=object_schema(labels=_MAP, annotations=_MAP),
    privateKey=object_schema(
        algorithm=_STRING,
        encoding=_STRING,
        rotationPolicy={"type": "string", "enum": ["Always", "Never"]},
        size={"type": "integer"},
    ),
)
ISSUER_SPEC: Final = object_schema(selfSigned=object_schema(), ca=object_schema("secretName", secretName=_STRING))


def build_crd(kind: BuiltinKind) -> JsonObject:
    """Return a CRD that accepts any object of a kind."""
    version = {"name": "v1", "served": True, "storage": True, "subresources": {"status": {}}, "schema": _ANY_OBJECT}
    return {
        "metadata": {"name": f"{kind.plural}.{kind.group}"},
        "spec": {
            "group": kind.group,
            "names": {"kind": kind.kind, "plural": kind.plural, "shortNames": [*kind.short_names]},
            "scope": "Namespaced" if kind.namespaced else "Cluster",
            "versions": [version],
        },
    }


def own_fields(crd: JsonObject) -> list[JsonObject]:
    """Return the managedFields for a CRD that was just created from `build_crd`.

    They have only a field that cannot differ, so that a server-side apply of the real CRD has no conflicts.
    """
    return [crd["metadata"]["managedFields"][0] | {"fieldsV1": {"f:spec": {"f:group": {}}}}]


def is_simulated_crd(crd: JsonObject) -> bool:
    """Return whether a CRD is one of the simulation's own, which the real cert-manager's may replace."""
    return name_of(crd) in KINDS_BY_CRD and crd["spec"]["versions"][0]["schema"] == _ANY_OBJECT
