"""A kopf operator whose create handler makes one child, and then needs a variable that is not set."""

import os

import kopf
from kubernetes import client


@kopf.on.create("kites")
def create(name, namespace, **_):
    child = {"metadata": {"name": name}}
    kopf.adopt(child)
    client.CoreV1Api().create_namespaced_config_map(namespace, child)
    return os.environ["KITE_WIND"]
