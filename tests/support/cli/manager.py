"""A program that serves webhooks on a port, and finds its certificate as controller-runtime does.

It rejects an object named ``bad``, and converts by changing the apiVersion. It prints a line when it listens.
"""

import json
import ssl
import sys
import tempfile
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        if not self.path.startswith(("/convert?", "/validate?")):
            self.send_error(404)
            return
        if self.path.startswith("/convert?"):
            objects = [obj | {"apiVersion": request["desiredAPIVersion"]} for obj in request["objects"]]
            response = {"result": {"status": "Success"}, "convertedObjects": objects}
        else:
            response = {"allowed": request["name"] != "bad", "status": {"message": f"{self.path} says no"}}
        body = json.dumps(review | {"response": {"uid": request["uid"], **response}}).encode()
        self.send_response(307 if request.get("name") == "moved" else 200)
        self.send_header("Location", "/elsewhere")
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    directory = Path(tempfile.gettempdir(), "k8s-webhook-server", "serving-certs")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(directory / "tls.crt", directory / "tls.key")
    with ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        print("listening", flush=True)
        server.serve_forever()
