"""Records an order for each Shirt in a ConfigMap, and serves the webhooks that validate and convert Shirts."""

import argparse
import json
import logging
import signal
import socketserver
import ssl
import sys
import threading
import time
from contextlib import suppress
from http.server import BaseHTTPRequestHandler

from kubernetes import client, config, watch

GROUP = "shop.example.com"
COLOR_FIELDS = {f"{GROUP}/v1alpha1": "colour", f"{GROUP}/v1": "color"}
APPLY = {"field_manager": "shirt-operator", "force": True, "_content_type": "application/apply-patch+yaml"}
log = logging.getLogger("shirt-operator")


def reconcile(shirt, core, custom):
    """Create or update the Shirt's ConfigMap, and name it in the status."""
    name, namespace, uid = (shirt["metadata"][key] for key in ("name", "namespace", "uid"))
    owner = {"apiVersion": shirt["apiVersion"], "kind": "Shirt", "name": name, "uid": uid}
    metadata = {"name": f"{name}-order", "ownerReferences": [owner]}
    order = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": shirt["spec"]}
    for other in core.list_namespaced_config_map(namespace, field_selector=f"metadata.name={name}-order").items:
        if not other.metadata.owner_references:
            log.warning("The ConfigMap %s/%s-order belongs to someone else", namespace, name)
            return
    core.patch_namespaced_config_map(metadata["name"], namespace, order, **APPLY)
    if "status" not in shirt:
        log.info("Ordered %s/%s", namespace, name)
        status = {"status": {"order": metadata["name"]}}
        custom.patch_namespaced_custom_object_status(GROUP, "v1", namespace, "shirts", name, status)


def validate(request, colors):
    """Return the response to an AdmissionReview's request."""
    if (color := request["object"]["spec"]["color"]) in colors:
        return {"allowed": True}
    log.info("Rejected %s/%s", request["namespace"], request["name"])
    return {"allowed": False, "status": {"message": f"{color} is out of stock"}}


def convert(request):
    """Return the response to a ConversionReview's request."""
    version = request["desiredAPIVersion"]
    for shirt in request["objects"]:
        # Server-side apply also converts parts of objects, so any field can be missing.
        shirt.setdefault("metadata", {})
        spec = shirt.get("spec") or {}
        if COLOR_FIELDS[shirt["apiVersion"]] in spec:
            spec[COLOR_FIELDS[version]] = spec.pop(COLOR_FIELDS[shirt["apiVersion"]])
        shirt["apiVersion"] = version
    return {"result": {"status": "Success"}, "convertedObjects": request["objects"]}


class Handler(BaseHTTPRequestHandler):
    """Responds to the readiness probe and to both webhooks."""

    def do_GET(self):
        self.respond({})

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        response = convert(request) if self.path.startswith("/convert") else validate(request, self.server.colors)
        self.respond(review | {"response": response | {"uid": request["uid"]}})

    def respond(self, value):
        body = json.dumps(value).encode()
        self.send_response_only(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Server(socketserver.ThreadingTCPServer):
    """Serves HTTPS. It reads the certificate for each connection, because cert-manager renews it."""

    allow_reuse_address = daemon_threads = True

    def __init__(self, port, cert_dir, colors):
        super().__init__(("", port), Handler)
        self.cert_dir, self.colors = cert_dir, colors

    def finish_request(self, request, address):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(f"{self.cert_dir}/tls.crt", f"{self.cert_dir}/tls.key")
        # A client may connect only to see whether the port is open.
        with (
            suppress(ssl.SSLEOFError, ssl.SSLZeroReturnError, ConnectionError),
            context.wrap_socket(request, server_side=True) as connection,
        ):
            super().finish_request(connection, address)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--port", type=int, required=True)
    parser.add_argument("--cert-dir", required=True, help="the directory of tls.crt and tls.key")
    parser.add_argument("--colors", required=True, help="the colors in stock, separated by commas")
    options = parser.parse_args()
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    config.load_incluster_config()
    core, custom = client.CoreV1Api(), client.CustomObjectsApi()

    server = Server(options.port, options.cert_dir, options.colors.split(","))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    log.info("Serving webhooks on port %d", options.port)
    while True:  # A new watch begins with every Shirt, so that failures are retried and lost orders return.
        try:
            for event in watch.Watch().stream(
                custom.list_cluster_custom_object, GROUP, "v1", "shirts", timeout_seconds=10
            ):
                if event["type"] != "DELETED":
                    reconcile(event["object"], core, custom)
        except client.ApiException as error:
            log.warning("Will retry: %s", json.loads(error.body)["message"] if error.body else error.reason)
            time.sleep(5)


if __name__ == "__main__":
    main()
