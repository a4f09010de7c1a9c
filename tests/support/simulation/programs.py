"""Pods, Services and workloads whose containers are programs."""

import shlex
import sys
from pathlib import Path
from typing import Any

from crdkit.testing import Server
from scripts.support.waiting import wait_until

Object = dict[str, Any]
WEBHOOK = shlex.join([sys.executable, str(Path(__file__).with_name("webhook.py"))])
PROGRAMS = {
    "shell:*": "sh -c",
    "python:*": [sys.executable, "-c"],
    "webhook:*": WEBHOOK,
    "ko://example.com/*": "sh -c",
    "shared:*#chosen": "sh -c",
}
FOREVER = "while sleep 0.05; do :; done"
SHORT_GRACE = {"terminationGracePeriodSeconds": 2}
"""The default for these pods, since a script without a handler for SIGTERM lasts for its whole grace period."""
SERVE_HOSTNAME = """
import socket
listener = socket.create_server(("", 8080))
while True:
    with listener.accept()[0] as connection:
        connection.send(socket.gethostname().encode())
"""
LISTENS = {"readinessProbe": {"tcpSocket": {"port": 8080}}}
SCRATCH = {"name": "scratch", "emptyDir": {}}


def resource(kind: str, name: str, api_version: str = "v1", **fields: Any) -> Object:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, **fields}


def shell(script: str, name: str = "main", **fields: Any) -> Object:
    """Return a container that runs a shell script."""
    return {"name": name, "image": "shell:1", "args": [script]} | fields


def python(script: str, *arguments: str, **fields: Any) -> Object:
    """Return a container that runs a Python script."""
    return shell("", image="python:3", args=[script, *arguments]) | fields


def workload(name: str, container: Object, kind: str = "Deployment", replicas: int = 1, **spec: Any) -> Object:
    """Return a workload whose pods have the label ``app: NAME``."""
    labels = {"app": name}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]} | SHORT_GRACE | spec}
    fields = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
    if kind == "StatefulSet":
        fields["serviceName"] = name
    return resource(kind, name, "apps/v1", spec=fields)


def service(name: str, port: int = 80, target_port: int = 8080, **spec: Any) -> Object:
    """Return a Service for the pods with the label ``app: NAME``."""
    ports = [{"name": "http", "port": port, "targetPort": target_port}]
    return resource("Service", name, spec={"selector": {"app": name}, "ports": ports} | spec)


def pod(container: Object, name: str = "app", **spec: Any) -> Object:
    return resource("Pod", name, spec={"containers": [container], "restartPolicy": "Never"} | SHORT_GRACE | spec)


def log(cluster: Server, name: str = "app", query: str = "") -> str:
    response = cluster.request("GET", f"/api/v1/namespaces/default/pods/{name}/log?{query}")
    return str(response.body) if response.code == 200 else ""


def output(cluster: Server, obj: Object) -> str:
    """Create a pod, and return its log once it has finished."""
    cluster.apply(obj)
    name = obj["metadata"]["name"]
    cluster.wait_for("Pod", name, lambda found: found["status"]["phase"] in ("Succeeded", "Failed"))
    return log(cluster, name)


def container_status(cluster: Server, condition: Any, name: str = "app") -> Object:
    """Wait until the status of a pod's first container meets a condition, and return it."""
    found = cluster.wait_for("Pod", name, lambda found: condition(found["status"]["containerStatuses"][0]))
    return found["status"]["containerStatuses"][0]


def wait_for_log(cluster: Server, text: str, name: str = "app") -> None:
    wait_until(lambda: text in log(cluster, name))


def operator(*, target_port: int | str = "https", replicas: int = 1) -> list[Object]:
    """Return the manifests of a validating webhook for ConfigMaps with the label ``checked``."""
    container = {
        "name": "hook",
        "image": "webhook:1",
        "command": ["/webhook", "--certificates=/certs"],
        "args": ["--port=$(PORT)", "--leader-elect"],
        "env": [{"name": "PORT", "value": "9443"}],
        "ports": [{"name": "https", "containerPort": 9443}],
        "readinessProbe": {"httpGet": {"port": "https", "scheme": "HTTPS"}, "initialDelaySeconds": 0},
        "volumeMounts": [{"name": "certs", "mountPath": "/certs"}],
    }
    labels, volumes = {"app": "hook"}, [{"name": "certs", "secret": {"secretName": "hook"}}]
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container], "volumes": volumes} | SHORT_GRACE}
    certificate = {"secretName": "hook", "issuerRef": {"name": "own"}, "dnsNames": ["hook.default.svc"]}
    webhook = {
        "name": "hook.example.com",
        "clientConfig": {"service": {"name": "hook", "namespace": "default", "port": 8443}},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["configmaps"]}],
        "objectSelector": {"matchLabels": {"checked": "yes"}},
        "sideEffects": "None",
        "admissionReviewVersions": ["v1"],
    }
    configuration = resource("ValidatingWebhookConfiguration", "hook", "admissionregistration.k8s.io/v1")
    configuration["metadata"]["annotations"] = {"cert-manager.io/inject-ca-from": "default/hook"}
    deployment = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
    return [
        resource("Issuer", "own", "cert-manager.io/v1", spec={"selfSigned": {}}),
        resource(
            "Certificate", "hook", "cert-manager.io/v1", spec=certificate | {"privateKey": {"algorithm": "ECDSA"}}
        ),
        resource("Deployment", "hook", "apps/v1", spec=deployment),
        resource("Service", "hook", spec={"selector": labels, "ports": [{"port": 8443, "targetPort": target_port}]}),
        configuration | {"webhooks": [webhook]},
    ]


ADMINISTRATOR = resource(
    "ClusterRoleBinding",
    "programs",
    "rbac.authorization.k8s.io/v1",
    roleRef={"kind": "ClusterRole", "name": "cluster-admin"},
    subjects=[{"kind": "Group", "name": "system:serviceaccounts"}],
)
CHECKED = resource("ConfigMap", "checked") | {"metadata": {"name": "checked", "labels": {"checked": "yes"}}}


def operator_with_sample() -> list[Object]:
    """Return a custom resource, its CRD, and the manifests of a webhook that rejects it."""
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    spec = {"group": "example.com", "scope": "Cluster", "names": {"kind": "Kite", "plural": "kites"}}
    crd = resource("CustomResourceDefinition", "kites.example.com", "apiextensions.k8s.io/v1")
    manifests = operator()
    manifests[-1]["webhooks"][0]["rules"][0] |= {"apiGroups": ["example.com"], "resources": ["kites"]}
    sample = CHECKED | {"apiVersion": "example.com/v1", "kind": "Kite"}
    return [sample, crd | {"spec": spec | {"versions": [version]}}, *manifests]
