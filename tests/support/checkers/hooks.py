"""Charts with hooks, sorted by whether Helm 3.19 and 4.2 can install them."""

from typing import Any

from tests.support.checkers.repository import obj, stream

Manifest = dict[str, Any]


def annotated(manifest: Manifest, annotations: dict[str, str]) -> Manifest:
    metadata = manifest["metadata"]
    return manifest | {"metadata": metadata | {"annotations": metadata.get("annotations", {}) | annotations}}


def hook(manifest: Manifest, events: str = "pre-install", weight: object = 0, policy: str = "") -> Manifest:
    annotations = {"helm.sh/hook": events, "helm.sh/hook-weight": str(weight)}
    if policy:
        annotations["helm.sh/hook-delete-policy"] = policy
    return annotated(manifest, annotations)


def pod(name: str = "prepare", container: Manifest | None = None, **spec: Any) -> Manifest:
    containers = [{"name": "c", "image": "a"} | (container or {})]
    return obj("Pod", name, spec={"restartPolicy": "Never", "containers": containers, **spec})


def job(name: str = "prepare", container: Manifest | None = None, **spec: Any) -> Manifest:
    template = {"spec": pod(name, container, **spec)["spec"]}
    return obj("Job", name, "batch/v1", spec={"backoffLimit": 0, "template": template})


def chart(directory: str, *manifests: Manifest) -> dict[str, object]:
    metadata = {"apiVersion": "v2", "name": directory.rpartition("/")[2], "version": "1.0.0"}
    return {f"{directory}/Chart.yaml": metadata, f"{directory}/templates/all.yaml": stream(*manifests)}


def _mounting(**source: Any) -> Manifest:
    return hook(job(container={"volumeMounts": [{"name": "v", "mountPath": "/v"}]}, volumes=[{"name": "v", **source}]))


def _reading(**source: Any) -> Manifest:
    return hook(job(container={"env": [{"name": "A", "valueFrom": source}]}))


ACCOUNT = obj("ServiceAccount", "shop")
JOB = job(serviceAccountName="shop")
SECRET = obj("Secret", "shop", stringData={"a": "b"})
CONFIG_MAP = obj("ConfigMap", "shop", data={"a": "b"})
NAMESPACE = obj("Namespace", "shop")
IN_NAMESPACE = obj("ConfigMap", "a", metadata={"namespace": "shop"})
CART = obj("Cart", "a", "shop.example.com/v1")
CRD = obj(
    "CustomResourceDefinition",
    "carts.shop.example.com",
    "apiextensions.k8s.io/v1",
    spec={
        "group": "shop.example.com",
        "scope": "Namespaced",
        "names": {"kind": "Cart", "plural": "carts"},
        "versions": [
            {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
        ],
    },
)
_CLAIM = obj(
    "PersistentVolumeClaim", "shop", spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": 1}}}
)
_RBAC = "rbac.authorization.k8s.io/v1"
_NAME = {"name": "shop"}
_KEY = {"name": "shop", "key": "a"}

FAILING = {
    "account": [ACCOUNT, hook(JOB)],
    "deprecated field": [ACCOUNT, hook(job(serviceAccount="shop"))],
    "pod": [ACCOUNT, hook(pod(serviceAccountName="shop"))],
    "upper case": [ACCOUNT, hook(JOB, "pre-upgrade, Pre-Install")],
    "higher weight": [hook(ACCOUNT, weight=10), hook(JOB, weight=9)],
    "later name": [hook(ACCOUNT), hook(JOB)],
    "invalid weight": [hook(ACCOUNT, weight=" -1"), hook(JOB)],
    "later event": [hook(ACCOUNT, "post-install", -1), hook(JOB)],
    "other event": [hook(ACCOUNT, "pre-upgrade", -1), hook(JOB)],
    "deleted": [hook(ACCOUNT, policy="hook-succeeded"), hook(JOB, "post-install")],
    "secret key": [SECRET, _reading(secretKeyRef=_KEY)],
    "config map key": [CONFIG_MAP, _reading(configMapKeyRef=_KEY)],
    "envFrom": [SECRET, hook(job(container={"envFrom": [{"secretRef": _NAME}]}))],
    "init": [CONFIG_MAP, hook(job(initContainers=[{"name": "i", "image": "a", "envFrom": [{"configMapRef": _NAME}]}]))],
    "secret volume": [SECRET, _mounting(secret={"secretName": "shop"})],
    "config map volume": [CONFIG_MAP, _mounting(configMap=_NAME)],
    "projected": [SECRET, _mounting(projected={"sources": [{"secret": _NAME}]})],
    "unmounted claim": [_CLAIM, hook(job(volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "shop"}}]))],
    "priority": [obj("PriorityClass", "shop", "scheduling.k8s.io/v1", value=1), hook(job(priorityClassName="shop"))],
    "later kind": [
        hook(obj("RuntimeClass", "shop", "node.k8s.io/v1", handler="a")),
        hook(job("shop", runtimeClassName="shop")),
    ],
    "namespace": [NAMESPACE, hook(IN_NAMESPACE)],
    "CRD": [CRD, hook(CART)],
}
"""In each of these, the second object needs the first."""
WORKING = {
    "post-install": [ACCOUNT, hook(JOB, "post-install")],
    "lower weight": [hook(ACCOUNT, weight=-1), hook(JOB)],
    "earlier name": [hook(ACCOUNT), hook(job("stock", serviceAccountName="shop"))],
    "earlier kind": [hook(job("shop", serviceAccountName="shop")), hook(ACCOUNT)],
    "finished pod": [hook(pod())],
    "deleted later": [hook(ACCOUNT, weight=-1, policy="hook-succeeded"), hook(JOB)],
    "kept": [hook(ACCOUNT, weight=1), hook(JOB, "post-install")],
    "created twice": [hook(ACCOUNT, "pre-install,post-install", -1, "hook-succeeded"), hook(JOB, "post-install")],
    "temporary copy": [ACCOUNT, hook(ACCOUNT, weight=-1, policy="hook-succeeded"), hook(JOB)],
    "not run": [ACCOUNT, hook(JOB, "test,pre-upgrade,pre-rollback,post-delete")],
    "not awaited": [
        ACCOUNT,
        hook(obj("CronJob", "a", "batch/v1", spec={"schedule": "@daily", "jobTemplate": {"spec": JOB["spec"]}})),
    ],
    "optional key": [SECRET, _reading(secretKeyRef=_KEY | {"optional": True})],
    "optional volume": [SECRET, _mounting(secret={"secretName": "shop", "optional": True})],
    "unmounted volume": [CONFIG_MAP, hook(job(volumes=[{"name": "v", "configMap": _NAME}]))],
    "pull secret": [SECRET, hook(job(imagePullSecrets=[_NAME]))],
    "role": [obj("Role", "shop", _RBAC), hook(obj("RoleBinding", "a", _RBAC, roleRef={"kind": "Role"} | _NAME))],
    "CRD before": [CRD, hook(job(), "post-install"), hook(CART, "post-install", 1)],
    "CRD is never deleted": [hook(CRD, policy="hook-succeeded"), hook(job()), hook(CART, "post-install")],
}
