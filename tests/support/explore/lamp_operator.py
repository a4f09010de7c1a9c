"""An operator that is correct unless its arguments name everyday bugs.

It gives each Lamp a ConfigMap, a Secret, a Deployment, a Service and a ClusterRole, and reads a Secret of the user's.
"""

import contextlib
import hashlib
import json
import queue
import re
import sys
import threading
import urllib.error

from plain_client import send

BUGS = sys.argv[1:]
KINDS = {
    "configmaps": ("v1", "ConfigMap"),
    "secrets": ("v1", "Secret"),
    "deployments": ("apps/v1", "Deployment"),
    "services": ("v1", "Service"),
    "clusterroles": ("rbac.authorization.k8s.io/v1", "ClusterRole"),
}
FINALIZER = "example.com/role"
OWNER = "example.com/owner"
WORK = queue.Queue()
LAMPS = set()
FIRST_KEYS = {}
"""The user's key as it was first read, by the UID of the Lamp."""
WRITTEN = {}
"""The last manifest of each object."""


def get(resource, namespace, name):
    try:
        return json.load(send("GET", resource, namespace, f"/{name}"))
    except urllib.error.HTTPError as error:
        if error.code != 404:
            raise
        return None


def patch(lamp, body, suffix=""):
    metadata = lamp["metadata"]
    send("PATCH", "lamps", metadata["namespace"], f"/{metadata['name']}{suffix}", body, "merge-patch+json")


def role_name(lamp):
    metadata = lamp["metadata"]
    return f"lamp-{metadata['name']}" if "shared-role" in BUGS else f"lamp-{metadata['namespace']}-{metadata['name']}"


def children(lamp, key):
    """Return the name and the content of each object for a Lamp."""
    name = lamp["metadata"]["name"]
    copied = lamp["metadata"].get("annotations", {}) if "copies" in BUGS else {}
    labels = {"app": "lamp-pod"} if "selector" in BUGS else {"lamp": name}
    settings = {"color": lamp["spec"]["color"]}
    config_name = "settings" if "shared-config" in BUGS else f"{name}-settings"
    checksum = "none" if "stale" in BUGS else hashlib.sha256(json.dumps([settings, key]).encode()).hexdigest()
    sources = [{"configMapRef": {"name": config_name}}, {"secretRef": {"name": f"{name}-key"}}]
    template = {
        "metadata": {"labels": labels, "annotations": copied | {"checksum": checksum}},
        "spec": {"containers": [{"name": "main", "image": "lamp:1", "envFrom": sources}]},
    }
    rule = {"apiGroups": [""], "resources": ["nodes"], "verbs": ["get"]}
    return {
        "configmaps": (config_name, {"data": settings}),
        "secrets": (f"{name}-key", {"data": {"key": key}}),
        "deployments": (name, {"spec": {"selector": {"matchLabels": labels}, "template": template}}),
        "services": (f"{name}-web", {"spec": {"selector": labels, "ports": [{"port": 80, "name": "web"}]}}),
        "clusterroles": (role_name(lamp), {"rules": [rule]}),
    }


def write(lamp, resource, name, content):
    """Make an object as it should be. Return why that is not allowed, or None."""
    metadata = lamp["metadata"]
    namespace = "" if resource == "clusterroles" else metadata["namespace"]
    current = get(resource, namespace, name)
    if current and OWNER not in current["metadata"].get("labels", {}) and "takeover" not in BUGS:
        return f"{name} belongs to someone else"
    api_version, kind = KINDS[resource]
    obj = {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "labels": {OWNER: "lamp"}}, **content}
    if namespace:
        owner = {"apiVersion": "example.com/v1", "kind": "Lamp", "name": metadata["name"], "uid": metadata["uid"]}
        obj["metadata"]["ownerReferences"] = [owner]
    if current and "shared-config" in BUGS and resource == "configmaps":
        return None
    if current and "no-repair" in BUGS and WRITTEN.get((resource, namespace, name)) == obj:
        return None
    if "replaces" in BUGS and "restartedAt" in json.dumps((current or {}).get("spec")):
        send("PUT", resource, namespace, f"/{name}", obj)
    else:
        apply(resource, namespace, obj, current)
    return None


def apply(resource, namespace, obj, current):
    """Apply an object, unless it has changed since ``current`` was read. That change causes another reconciliation."""
    metadata = dict(obj["metadata"])
    if current and namespace:
        metadata["resourceVersion"] = current["metadata"]["resourceVersion"]
    suffix = f"/{metadata['name']}?fieldManager=lamps&force=true"
    try:
        send("PATCH", resource, namespace, suffix, obj | {"metadata": metadata}, "apply-patch+yaml")
        WRITTEN[resource, namespace, metadata["name"]] = obj
    except urllib.error.HTTPError as error:
        if error.code != 409:
            raise


def finalize(lamp):
    namespace = lamp["metadata"]["namespace"]
    if "farewell" in BUGS:
        send("POST", "configmaps", namespace, body={"metadata": {"name": "farewell"}})
        send("DELETE", "configmaps", namespace, "/farewell")
    if "needs-key" in BUGS and key_of(lamp) is None:
        return
    role = get("clusterroles", "", role_name(lamp))
    if role and OWNER in role["metadata"].get("labels", {}) and "leftover" not in BUGS:
        send("DELETE", "clusterroles", "", f"/{role_name(lamp)}")
    patch(lamp, {"metadata": {"finalizers": None}})


def key_of(lamp):
    """Return the key in the user's Secret, or None."""
    secret = get("secrets", lamp["metadata"]["namespace"], lamp["spec"]["keySecret"])
    key = secret and secret["data"]["key"]
    if "logs" in BUGS:
        print(f"ERROR the key is {key}")
    if "throws" in BUGS:
        print(f"Traceback (most recent call last):\nPermissionError: cannot log in with {key}")
    if "reads-once" in BUGS:
        return FIRST_KEYS.setdefault(lamp["metadata"]["uid"], key)
    return key


def reconcile(lamp):
    """Write the objects of a Lamp. Return why that is not possible, or None."""
    if not re.fullmatch(r"[a-z][-a-z0-9]{0,40}", lamp["metadata"]["name"]) and "any-name" not in BUGS:
        return "the name must be a short DNS label"
    key = key_of(lamp)
    if key is None:
        return "the Secret with the key does not exist"
    patch(lamp, {"metadata": {"finalizers": [FINALIZER]}})
    for resource, (name, content) in children(lamp, key).items():
        if problem := write(lamp, resource, name, content):
            return problem
    return None


def watch(resource):
    for event in map(json.loads, send("GET", resource, "", "?watch=1")):
        metadata = event["object"]["metadata"]
        if resource == "lamps":
            LAMPS.add((metadata["namespace"], metadata["name"]))
        if resource != "clusterroles" or "shared-role" not in BUGS:
            WORK.put(None)


def main():
    for resource in ("lamps", *KINDS):
        threading.Thread(target=watch, args=[resource], daemon=True).start()
    while True:
        WORK.get()
        with contextlib.suppress(queue.Empty):
            while True:
                WORK.get_nowait()
        for namespace, name in sorted(LAMPS.copy()):
            try:
                lamp = get("lamps", namespace, name)
                if lamp and "deletionTimestamp" in lamp["metadata"]:
                    finalize(lamp)
                elif lamp:
                    patch(lamp, {"status": {"problem": reconcile(lamp)}}, "/status")
            except OSError as error:
                print("ERROR", namespace, name, error)
                threading.Timer(1, WORK.put, [None]).start()


main()
