"""CRDs for the discovery and OpenAPI tests."""

from collections.abc import Sequence

from crdkit.apiextensions.crd.model import CRD
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import V1_36, KubeVersion


def version(name: str = "v1", **changes: Json) -> JsonObject:
    schema = changes.pop("schema", {"type": "object"})
    return {"name": name, "served": True, "storage": name == "v1", "schema": {"openAPIV3Schema": schema}, **changes}


def kite(
    *versions: JsonObject,
    group: str = "example.com",
    plural: str = "kites",
    kind: str = "Kite",
    scope: str = "Namespaced",
    conditions: Sequence[str] = ("NamesAccepted", "Established"),
    kube: KubeVersion = V1_36,
    **names: Json,
) -> CRD:
    """Return a CRD with accepted names and the given conditions set to True."""
    crd_names = {"plural": plural, "singular": kind.lower(), "kind": kind, "listKind": f"{kind}List", **names}
    raw = {
        "metadata": {"name": f"{plural}.{group}", "uid": "1"},
        "spec": {"group": group, "scope": scope, "names": crd_names, "versions": list(versions or (version(),))},
        "status": {"acceptedNames": crd_names, "conditions": [{"type": each, "status": "True"} for each in conditions]},
    }
    return CRD(raw, 1, kube)


class FakeCRDLister:
    """A CRD lister whose content is set by the test."""

    def __init__(self, *crds: CRD) -> None:
        self.generation = 1
        self.crds = list(crds)

    def all(self) -> list[CRD]:
        return list(self.crds)

    def put(self, *crds: CRD) -> None:
        self.crds = list(crds)
        self.generation += 1
