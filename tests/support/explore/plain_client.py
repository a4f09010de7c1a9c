"""Sends the requests of the small operators with the standard library alone, so that they start quickly."""

import base64
import json
import os
import ssl
import urllib.request
from pathlib import Path

if "KUBERNETES_SERVICE_HOST" in os.environ:
    ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
    URL = "https://{KUBERNETES_SERVICE_HOST}:{KUBERNETES_SERVICE_PORT}".format_map(os.environ)
    TOKEN, CA = (ACCOUNT / "token").read_text(), (ACCOUNT / "ca.crt").read_text()
else:
    CONFIG = json.loads(Path(os.environ["KUBECONFIG"]).read_text())
    URL, TOKEN = CONFIG["clusters"][0]["cluster"]["server"], CONFIG["users"][0]["user"]["token"]
    CA = base64.b64decode(CONFIG["clusters"][0]["cluster"]["certificate-authority-data"]).decode()
TLS = ssl.create_default_context(cadata=CA)
ROOTS = {
    "kites": "apis/example.com/v1",
    "lamps": "apis/example.com/v1",
    "clusterroles": "apis/rbac.authorization.k8s.io/v1",
    "deployments": "apis/apps/v1",
    "statefulsets": "apis/apps/v1",
    "jobs": "apis/batch/v1",
    "leases": "apis/coordination.k8s.io/v1",
}


def send(method, resource, namespace="", suffix="", body=None, kind="json"):
    scope = f"/namespaces/{namespace}" if namespace else ""
    url = f"{URL}/{ROOTS.get(resource, 'api/v1')}{scope}/{resource}{suffix}"
    headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": f"application/{kind}"}
    request = urllib.request.Request(url, body and json.dumps(body).encode(), headers, method=method)
    return urllib.request.urlopen(request, context=TLS)
