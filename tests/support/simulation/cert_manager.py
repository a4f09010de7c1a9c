"""The issuers and certificates of the simulated cert-manager."""

from base64 import b64decode
from typing import Any

from crdkit.testing import Server

Object = dict[str, Any]


def custom(kind: str, name: str, spec: object) -> Object:
    return {"apiVersion": "cert-manager.io/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def certificate(name: str = "web", **spec: object) -> Object:
    """Return a Certificate whose Secret has the same name. A field that is None is left out."""
    fields = {"secretName": name, "dnsNames": ["web.default.svc"], "issuerRef": {"name": "self"}} | spec
    return custom("Certificate", name, {name: value for name, value in fields.items() if value is not None})


SELF_SIGNED = custom("Issuer", "self", {"selfSigned": {}})


def settle(cluster: Server, *objects: Object, namespace: str = "default") -> None:
    """Apply objects, and wait until the controllers have nothing to do."""
    for obj in objects:
        cluster.apply(obj, namespace=namespace)
    cluster.simulation.advance(0)


def files(cluster: Server, name: str = "web", namespace: str = "default") -> dict[str, bytes]:
    return {file: b64decode(data) for file, data in cluster.get("Secret", name, namespace=namespace)["data"].items()}
