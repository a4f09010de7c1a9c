"""An operator with selectable bugs, which gives each Kite a ConfigMap and a StatefulSet. It starts quickly."""

import contextlib
import json
import os
import queue
import socket
import sys
import threading
import time
import traceback
import urllib.error

from plain_client import send

BUGS = sys.argv[1:]
DONE = set()
WORK, CACHE = queue.Queue(), {"kites": {}, "configmaps": {}, "statefulsets": {}}


def events(resource, namespace):
    query = "?watch=1"
    if "informer" in BUGS and resource == "kites":
        listed = json.load(send("GET", resource, namespace, "?resourceVersion=0"))
        yield from ({"type": "ADDED", "object": obj} for obj in listed["items"])
        query += f"&resourceVersion={listed['metadata']['resourceVersion']}"
    yield from map(json.loads, send("GET", resource, namespace, query))


def apply(resource, namespace, name, obj):
    obj["metadata"] = {"name": name} | obj.get("metadata", {})
    send("PATCH", resource, namespace, f"/{name}?fieldManager=kites&force=true", obj, "apply-patch+yaml")


def poll(namespace):
    time.sleep(1)
    while True:
        print(f"ERROR dial tcp: lookup a.{namespace}.svc: no such host")
        time.sleep(0.4)


def keep_claim(kite):
    """Create a claim, and delete the one of that name before the Kite goes. Return whether the Kite is wanted."""
    namespace, name = kite["metadata"]["namespace"], kite["metadata"]["name"]
    is_wanted = "deletionTimestamp" not in kite["metadata"]
    if is_wanted:
        spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        apply(
            "persistentvolumeclaims",
            namespace,
            name,
            {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "spec": spec},
        )
    else:
        with contextlib.suppress(urllib.error.HTTPError):
            send("DELETE", "persistentvolumeclaims", namespace, f"/{name}")
    metadata = {"finalizers": ["example.com/claim"] if is_wanted else None}
    send("PATCH", "kites", namespace, f"/{name}", {"metadata": metadata}, "merge-patch+json")
    return is_wanted


def write_extras(kite, status):
    namespace, name, spec = kite["metadata"]["namespace"], kite["metadata"]["name"], kite["spec"]
    is_new = once(kite["metadata"]["uid"])
    if "leftover" in BUGS and "color" in spec:
        apply("services", namespace, name, {"apiVersion": "v1", "kind": "Service", "spec": {"clusterIP": "None"}})
    elif "leftover" in BUGS and is_new:
        print(f"ERROR cannot report the metrics of {namespace}/{name}")
    if "regenerates" in BUGS and once((kite["metadata"]["uid"], kite["metadata"]["generation"])):
        secret = {"apiVersion": "v1", "kind": "Secret", "stringData": {"encryption-key": os.urandom(8).hex()}}
        apply("secrets", namespace, name, secret)
    if "token" in BUGS and spec["lines"] == 2:
        token = {"apiVersion": "v1", "kind": "Secret", "stringData": {"token": kite["metadata"]["uid"]}}
        apply("secrets", namespace, name, token)
    if "job" in BUGS and once((kite["metadata"]["uid"], spec["lines"])):
        pod = {"restartPolicy": "Never", "containers": [{"name": "main", "image": f"kite:{spec['lines']}"}]}
        job = {"ttlSecondsAfterFinished": 0, "template": {"spec": pod}}
        apply("jobs", namespace, name, {"apiVersion": "batch/v1", "kind": "Job", "spec": job})
    if "polls" in BUGS and is_new:
        threading.Thread(target=poll, args=[namespace], daemon=True).start()
    if "echoes" in BUGS:
        status["level"] = "error" if spec["lines"] == 2 else "info"


def once(key):
    is_first = key not in DONE
    DONE.add(key)
    return is_first


def watch(resource):
    for event in events(resource, "default" if "one-namespace" in BUGS else ""):
        metadata = event["object"]["metadata"]
        key = metadata["namespace"], metadata.get("labels", {}).get("kite", metadata["name"])
        CACHE[resource][key] = None if event["type"] == "DELETED" else event["object"]
        if resource == "kites" or "no-drift" not in BUGS:
            WORK.put(key)


def wait_for_cache(resource, key):
    """Wait until the cache has an object, but give up well before a lagging watch would deliver it."""
    for _ in range(30):
        if CACHE[resource].get(key):
            return
        time.sleep(0.05)


def write(kite, resource, obj):
    namespace, name, uid = (kite["metadata"][key] for key in ("namespace", "name", "uid"))
    owner = {"apiVersion": "example.com/v1", "kind": "Kite", "name": name, "uid": uid, "controller": True}
    owner["blockOwnerDeletion"] = True
    annotations = kite["spec"].get("annotations", {})
    is_forgotten = "forgets" in BUGS and once((uid, resource))  # Each process creates its own children.
    if not is_forgotten and (current := CACHE[resource].get((namespace, name))):
        if "only-creates" in BUGS or "cache" in BUGS:
            return
        if "ignores" in BUGS:  # Only the annotations are updated.
            obj |= {field: current[field] for field in ("data", "spec") if field in current}
        if "merges" in BUGS:
            annotations = current["metadata"].get("annotations", {}) | annotations
    obj["metadata"] = {"labels": {"kite": name}, "annotations": annotations, "ownerReferences": [owner]}
    if "cache" in BUGS and resource == "configmaps":
        obj["metadata"]["generateName"] = f"{name}-"
        send("POST", resource, namespace, body=obj)
        wait_for_cache(resource, (namespace, name))
    else:
        apply(resource, namespace, name, obj)


def reconcile(kite):
    namespace, name, spec = kite["metadata"]["namespace"], kite["metadata"]["name"], kite["spec"]
    current = CACHE["statefulsets"].get((namespace, name))
    status = {"observedGeneration": kite["metadata"]["generation"], "error": None}
    if "informer" in BUGS and not keep_claim(kite):
        return
    if "deletionTimestamp" in kite["metadata"] and "undead" not in BUGS:
        return
    if "throws" in BUGS:
        status["team"] = kite["metadata"]["labels"]["team"]
    if "throws-later" in BUGS and spec["lines"] == 2 and kite["metadata"]["generation"] > 1:
        raise KeyError("lines")
    if "scales" in BUGS and once(name):
        with contextlib.suppress(urllib.error.HTTPError):
            send("PATCH", "kites", namespace, f"/{name}/scale", {"spec": {"replicas": 1}}, "merge-patch+json")
    write_extras(kite, status)
    if "crashes" in BUGS and spec["lines"] == 2:
        os._exit(3)
    if "leaks" in BUGS and spec["lines"] == 2:
        apply("namespaces", "", "leak", {"apiVersion": "v1", "kind": "Namespace"})
    if "loops" in BUGS and spec["lines"] == 2:
        threading.Timer(0.2, WORK.put, [(namespace, name)]).start()
    if "destroys" in BUGS and spec["lines"] == 2 and kite["metadata"]["generation"] > 1:
        status["error"] = "failed to recreate the StatefulSet"
        if current:
            send("DELETE", "statefulsets", namespace, f"/{name}")
    elif "refuses" in BUGS and current and current["spec"]["replicas"] != spec["lines"]:
        status["error"] = "the number of lines cannot be changed"
    elif "waits" in BUGS and current and current["status"].get("readyReplicas", 0) < current["spec"]["replicas"]:
        return
    else:
        labels = {"kite": name} | ({"lines": str(spec["lines"])} if "selector" in BUGS else {})
        pod = {"containers": [{"name": "main", "image": "kite"}], "nodeSelector": spec.get("nodeSelector", {})}
        template = {
            "metadata": {"labels": labels, "annotations": {"v": "2"} if "restarts" in BUGS else {}},
            "spec": pod,
        }
        workload = {"replicas": spec["lines"], "selector": {"matchLabels": labels}, "template": template}
        write(kite, "configmaps", {"apiVersion": "v1", "kind": "ConfigMap", "data": {"lines": str(spec["lines"])}})
        write(kite, "statefulsets", {"apiVersion": "apps/v1", "kind": "StatefulSet", "spec": workload})
    if "no-status" not in BUGS and not ("old-generation" in BUGS and "status" in kite):
        send("PATCH", "kites", namespace, f"/{name}/status", {"status": status}, "merge-patch+json")


def lead():
    lease = {"metadata": {"name": "kites"}, "spec": {"renewTime": "2026-01-01T00:00:00.000000Z"}}
    while True:
        try:
            return send("POST", "leases", "default", body=lease)
        except urllib.error.HTTPError:  # This Lease never expires.
            time.sleep(0.1)


def main():
    if "lease" in BUGS:
        lead()
    for resource in CACHE:
        threading.Thread(target=watch, args=[resource], daemon=True).start()
    while True:
        if kite := CACHE["kites"].get(key := WORK.get()):
            try:
                reconcile(kite)
            except KeyError:
                traceback.print_exc()
            except OSError as error:
                print("ERROR", key, error)
                threading.Timer(0.3, WORK.put, [key]).start()


with socket.create_server(("127.0.0.1", 18080 if "port" in BUGS else 0)):
    main()
