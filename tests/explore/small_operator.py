"""An operator for Kites that does only the one thing that its argument names. It starts quickly."""

import contextlib
import itertools
import json
import sys
import time
import urllib.error
from datetime import UTC, datetime
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "support/explore"))
from plain_client import send

PASSES = itertools.count()


def apply(kite, kind, name, **content):
    metadata = kite["metadata"]
    owner = {"apiVersion": "example.com/v1", "kind": "Kite", "name": metadata["name"], "uid": metadata["uid"]}
    obj = {"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "ownerReferences": [owner]}, **content}
    send("PATCH", f"{kind.lower()}s", metadata["namespace"], f"/{name}?fieldManager=small", obj, "apply-patch+yaml")


def set_status(kite, status):
    metadata = kite["metadata"]
    send("PATCH", "kites", metadata["namespace"], f"/{metadata['name']}/status", {"status": status}, "merge-patch+json")


def stamp(kite, precision="seconds"):
    set_status(kite, {"checked": datetime.now(UTC).isoformat(timespec=precision)})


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
            stamp(kite)
        case "clock":  # It comes to rest when two passes fall into one second, which a lagging watch prevents.
            stamp(kite)
        case "late":  # After the many passes of a lagging watch, each of its timestamps is a new one.
            time.sleep(0.1)
            stamp(kite, "microseconds" if next(PASSES) >= 4 else "seconds")
        case "pause" if "status" not in kite:
            time.sleep(4)
            set_status(kite, {"written": time.time()})
        case "pause" if "written" in kite["status"]:  # It reports whether the event of its own write was late.
            is_late = time.time() - kite["status"]["written"] > 6
            set_status(kite, {"written": None, "phase": "Done", "late": is_late})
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
