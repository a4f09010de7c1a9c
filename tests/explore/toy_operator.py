"""An operator with selectable bugs, which copies each labeled ConfigMap into a Secret. It starts quickly."""

import base64
import json
import os
import ssl
import sys
import time
import urllib.error
import urllib.request
from pathlib import Path

BUG = sys.argv[1]
CONFIG = json.loads(Path(os.environ["KUBECONFIG"]).read_text())
CLUSTER = CONFIG["clusters"][0]["cluster"]
TLS = ssl.create_default_context(cadata=base64.b64decode(CLUSTER["certificate-authority-data"]).decode())


def send(method, path, body=None, *, allow=0):
    content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
    headers = {"Authorization": f"Bearer {CONFIG['users'][0]['user']['token']}", "Content-Type": content_type}
    url = f"{CLUSTER['server']}/api/v1/namespaces/default/{path}"
    request = urllib.request.Request(url, body and json.dumps(body).encode(), headers, method=method)
    try:
        return urllib.request.urlopen(request, context=TLS)
    except urllib.error.HTTPError as error:
        if BUG == "panics" and error.code == 500:
            sys.exit(2)
        if error.code != allow:
            raise


def reconcile(metadata):
    name, path = metadata["name"], f"configmaps/{metadata['name']}"
    while BUG == "hot-loop":
        send("PATCH", path, {"data": {"done": "yes"}})
        time.sleep(0.1)
    for _ in range(40 if BUG == "burst" else 0):
        send("PATCH", path, {"data": {"done": "yes"}})
        time.sleep(0.1)
    while BUG == "rejected":
        send("POST", "secrets", {"metadata": {"name": "Invalid"}}, allow=422)
        time.sleep(0.3)
    while BUG == "failing":
        print("ERROR: no database")
        time.sleep(0.1)
    if BUG == "no-events":
        send("POST", "events", {"metadata": {"name": name}}, allow=403)
    if BUG == "finalizer":
        send("PATCH", path, {"metadata": {"finalizers": ["example.com/slow"]}})
    secret = {"metadata": {"name": name}, "stringData": {"password": os.urandom(8).hex()}}
    send("POST", "secrets", secret, allow=409)
    send("PATCH", path, {"data": {"done": "yes"}})


print("ERROR: no license")
for line in send("GET", "configmaps?watch=1&labelSelector=copy"):
    event = json.loads(line)
    if BUG != "idle" and event["type"] == "ADDED" and "data" not in event["object"]:
        reconcile(event["object"]["metadata"])
    elif event["type"] != "DELETED" and "deletionTimestamp" in event["object"]["metadata"]:
        time.sleep(float(sys.argv[2]))
        send("PATCH", "configmaps/a", {"metadata": {"finalizers": None}}, allow=404)
    elif BUG == "finalizer" and event["type"] == "ADDED":
        reconcile(event["object"]["metadata"])
