"""An operator for Kites that does only the one thing that its argument names. It starts quickly."""

import contextlib
import json
import sys
import time
import urllib.error
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "support/explore"))
from plain_client import send


def apply(kite, kind, name, **content):
    metadata = kite["metadata"]
    owner = {"apiVersion": "example.com/v1", "kind": "Kite", "name": metadata["name"], "uid": metadata["uid"]}
    obj = {"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "ownerReferences": [owner]}, **content}
    send("PATCH", f"{kind.lower()}s", metadata["namespace"], f"/{name}?fieldManager=small", obj, "apply-patch+yaml")


def reconcile(kite):
    namespace, name = kite["metadata"]["namespace"], kite["metadata"]["name"]
    match sys.argv[1]:
        case "status" if "status" not in kite:
            condition = {"type": "Ready", "status": "False", "observedGeneration": 1}
            send(
                "PATCH",
                "kites",
                namespace,
                f"/{name}/status",
                {"status": {"conditions": [condition]}},
                "merge-patch+json",
            )
        case "stamp":
            time.sleep(1.1)
            status = {"checked": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}
            send("PATCH", "kites", namespace, f"/{name}/status", {"status": status}, "merge-patch+json")
        case "finalizer":
            send("PATCH", "kites", namespace, f"/{name}", {"metadata": {"finalizers": ["a.b/c"]}}, "merge-patch+json")
        case "event":
            send(
                "POST",
                "events",
                namespace,
                body={
                    "metadata": {"generateName": "a-"},
                    "involvedObject": {
                        "apiVersion": "example.com/v1",
                        "kind": "Kite",
                        "namespace": namespace,
                        "name": name,
                    },
                    "type": "Warning",
                    "message": "no wind",
                },
            )
        case "count":
            apply(kite, "ConfigMap", name, data={"kites": str(len(json.load(send("GET", "kites"))["items"]))})
        case "service":
            apply(kite, "Service", kite["spec"]["annotations"]["serviceName"], spec={"clusterIP": "None"})


for event in map(json.loads, send("GET", "kites", suffix="?watch=1")):
    if event["type"] != "DELETED":
        with contextlib.suppress(urllib.error.HTTPError):  # It never retries.
            reconcile(event["object"])
