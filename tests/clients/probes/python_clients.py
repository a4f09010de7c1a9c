"""Lists namespaces in the cluster that each Python client finds, and fails afterwards if one has failed."""

import asyncio
import sys
from pathlib import Path

import kopf
import kr8s
import kubernetes
import lightkube
from lightkube.resources.core_v1 import Namespace


def official(load):
    load()
    kubernetes.client.CoreV1Api().list_namespace()


def pod_first():
    try:
        kubernetes.config.load_incluster_config()
    except kubernetes.config.ConfigException:
        kubernetes.config.load_kube_config()


def kopf_login():
    """kopf's own login is checked without a request, since it would look up kubernetes.default.svc."""
    if kopf.login_with_service_account(settings=kopf.OperatorSettings()):
        print("LEAK: kopf has the pod's token")


async def with_kr8s():
    return [namespace async for namespace in kr8s.asyncio.get("namespaces")]


WAYS = {
    "default": lambda: official(kubernetes.config.load_kube_config),
    "by-name": lambda: official(lambda: kubernetes.config.load_kube_config(str(Path.home() / ".kube/config"))),
    "pod-first": lambda: official(pod_first),
    "kr8s": lambda: asyncio.run(with_kr8s()),
    "lightkube": lambda: list(lightkube.Client().list(Namespace)),
    "kopf": kopf_login,
}
status = 0
for name, way in WAYS.items():
    try:
        way()
    except Exception as error:  # noqa: BLE001 (the other clients must still run)
        print(f"{name}: {error!r}")
        status = 1
sys.exit(status)
