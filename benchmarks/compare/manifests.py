"""The CRDs and objects of the workloads. No two have the same schema or spec."""

from typing import Final

from benchmarks import parcels
from crdkit.apimachinery.meta.types import JsonObject

NAMESPACE: Final = "crdkit-bench"
_DESCRIPTION: Final = "Overrides the carrier's default for this leg of the route. It is ignored after the first pickup."


def api_version(kind: int) -> str:
    """Return the apiVersion of the CRD with a given number. Each group has ten CRDs."""
    return f"g{kind // 10}.{parcels.GROUP}/v1"


def collection(kind: int) -> str:
    """Return the URL path of a CRD's custom resources."""
    return f"/apis/{api_version(kind)}/namespaces/{NAMESPACE}/parcel{kind}s"


def crd(kind: int) -> JsonObject:
    """Return a Parcel CRD with enough optional fields to make it 10 to 50 kB, like most generated CRDs."""
    result, group = parcels.crd(), api_version(kind).removesuffix("/v1")
    result["metadata"]["name"] = f"parcel{kind}s.{group}"
    result["spec"] |= {"group": group, "names": {"plural": f"parcel{kind}s", "kind": f"Parcel{kind}"}}
    spec = result["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]
    for leg in range(4 + kind % 5 * 6):
        options = {
            f"option{option}": {"type": "string", "description": f"Option {kind}.{leg}.{option}. {_DESCRIPTION}"}
            for option in range(10)
        }
        spec["properties"][f"leg{leg}"] = {"type": "object", "properties": options}
    return result


def metadata(number: int, owner: JsonObject) -> JsonObject:
    """Return the metadata that a Go operator gives to a new dependent of the ConfigMap ``owner``."""
    identity = {field: owner["metadata"][field] for field in ("name", "uid")}
    return {
        "generateName": "bench-",
        "namespace": NAMESPACE,
        "creationTimestamp": None,
        "labels": {"app": "bench", "shelf": str(number % 3), "app.kubernetes.io/instance": f"i{number}"},
        "ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", **identity, "controller": True}],
    }


def parcel(kind: int, number: int) -> JsonObject:
    """Return a custom resource without metadata."""
    spec = parcels.parcel()["spec"] | {"carrier": f"carriers.example.com/lorry:{number}"}
    del spec["unknown"]
    return {"apiVersion": api_version(kind), "kind": f"Parcel{kind}", "spec": spec}


def config_map(number: int) -> JsonObject:
    """Return a ConfigMap without metadata."""
    return {"apiVersion": "v1", "kind": "ConfigMap", "data": {"app.ini": f"route = {number}\n" * 30}}


def pod(number: int) -> JsonObject:
    """Return a Pod without metadata."""
    container = {
        "name": "app",
        "image": f"registry.example.com/app:{number}",
        "args": ["--config=/etc/app/app.ini"],
        "env": [{"name": f"SETTING_{index}", "value": str(number)} for index in range(3)],
        "ports": [{"name": "http", "containerPort": 8080}],
        "resources": {"requests": {"cpu": "100m", "memory": "64Mi"}, "limits": {"memory": "128Mi"}},
        "readinessProbe": {"httpGet": {"path": "/ready", "port": "http"}},
        "volumeMounts": [{"name": "config", "mountPath": "/etc/app"}],
    }
    spec = {"containers": [container], "volumes": [{"name": "config", "configMap": {"name": "owner"}}]}
    return {"apiVersion": "v1", "kind": "Pod", "spec": spec}


def deployment(number: int) -> JsonObject:
    """Return a Deployment without metadata."""
    labels = {"app": f"app-{number}"}
    template = {"metadata": {"labels": labels}, "spec": pod(number)["spec"]}
    spec = {"replicas": 0, "selector": {"matchLabels": labels}, "template": template}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "spec": spec}
