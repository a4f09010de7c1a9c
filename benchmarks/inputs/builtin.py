"""Objects of built-in kinds, as large as those in the install manifests of public projects."""

import base64
from collections.abc import Iterator
from itertools import count, islice
from random import Random
from typing import Any, Final

from benchmarks.inputs import words
from crdkit.apimachinery.meta.types import JsonObject

RBAC: Final = "rbac.authorization.k8s.io"


def manifest(api_version: str, kind: str, name: str, **content: Any) -> JsonObject:
    """Return an object with the labels that charts usually set."""
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "labels": labels(name)}, **content}


def labels(app: str) -> dict[str, str]:
    """Return the labels of an application."""
    return {"app": app, "app.kubernetes.io/component": "controller", "app.kubernetes.io/version": "v1.2.3"}


def pod_spec(random: Random, app: str) -> JsonObject:
    """Return the spec of a pod that takes about 4 kB in the store."""
    probe = {"httpGet": {"path": "/healthz", "port": "health"}, "initialDelaySeconds": 5, "periodSeconds": 10}
    namespace = {"name": "POD_NAMESPACE", "valueFrom": {"fieldRef": {"fieldPath": "metadata.namespace"}}}
    container = {
        "name": "app",
        "image": f"registry.example.com/{words.noun(random)}/{app}:v1.{random.randrange(100)}.0",
        "args": [f"--{words.noun(random)}-{words.noun(random)}={random.randrange(10**4)}" for _ in range(5)],
        "env": [namespace, *({"name": f"SETTING_{index}", "value": words.field_name(random)} for index in range(2))],
        "ports": [{"name": "http", "containerPort": 8080}, {"name": "health", "containerPort": 8081}],
        "resources": {"requests": {"cpu": "1m", "memory": "1Mi"}, "limits": {"memory": "128Mi"}},
        "livenessProbe": probe,
        "readinessProbe": probe,
        "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
        "volumeMounts": [{"name": "scratch", "mountPath": "/var/run/app"}],
    }
    return {
        "containers": [container],
        "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
        "volumes": [{"name": "scratch", "emptyDir": {}}],
    }


def pod(random: Random, number: int) -> JsonObject:
    """Return a Pod of one of a hundred applications, which its label and its ServiceAccount name."""
    app = f"app-{number % 100}"
    spec = pod_spec(random, app) | {"serviceAccountName": app}
    return manifest("v1", "Pod", app, spec=spec) | {"metadata": {"name": f"pod-{number}", "labels": labels(app)}}


def workload(random: Random, name: str, kind: str = "Deployment", **spec: Any) -> JsonObject:
    """Return a Deployment, or another kind of the group apps."""
    template = {"metadata": {"labels": labels(name)}, "spec": pod_spec(random, name)}
    return manifest(
        "apps/v1", kind, name, spec={"selector": {"matchLabels": {"app": name}}, "template": template} | spec
    )


def service(name: str) -> JsonObject:
    """Return the Service of a workload."""
    ports = [{"name": "http", "port": 80, "targetPort": "http"}]
    return manifest("v1", "Service", name, spec={"selector": {"app": name}, "ports": ports})


def config_map(random: Random, name: str) -> JsonObject:
    """Return a ConfigMap with a file of 20 lines."""
    text = "".join(f"{words.field_name(random)} = {random.randrange(1000)}\n" for _ in range(20))
    return manifest("v1", "ConfigMap", name, data={"app.ini": text})


def secret(random: Random, name: str) -> JsonObject:
    """Return a Secret of the size of a private key."""
    return manifest("v1", "Secret", name, data={"key": base64.b64encode(random.randbytes(1500)).decode()})


def role(random: Random, name: str, kind: str = "ClusterRole") -> JsonObject:
    """Return a role that can read ConfigMaps, and has some other rules."""
    rules = [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "list", "watch"]}]
    for _ in range(random.randint(1, 5)):
        resources = [f"{words.noun(random)}s" for _ in range(2)]
        rules.append({"apiGroups": ["example.com"], "resources": resources, "verbs": ["get", "update", "patch"]})
    return manifest(f"{RBAC}/v1", kind, name, rules=rules)


def binding(name: str, kind: str = "ClusterRole") -> JsonObject:
    """Return the binding of a role to the user of the same name."""
    subjects = [{"apiGroup": RBAC, "kind": "User", "name": name}]
    reference = {"apiGroup": RBAC, "kind": kind, "name": name}
    return manifest(f"{RBAC}/v1", f"{kind}Binding", name, subjects=subjects, roleRef=reference)


def applications(random: Random, objects: int) -> list[JsonObject]:
    """Return the objects of some applications, each of which has nine."""
    return list(islice(_applications(random), objects))


def _applications(random: Random) -> Iterator[JsonObject]:
    for number in count():
        name = f"{words.noun(random)}-{number}"
        yield from (workload(random, name), service(name), config_map(random, name), secret(random, name))
        yield manifest("v1", "ServiceAccount", name)
        for kind in ("Role", "ClusterRole"):
            yield from (role(random, name, kind), binding(name, kind))
